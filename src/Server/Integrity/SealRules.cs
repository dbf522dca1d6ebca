using Picodata.Core;
using Picodata.Sql;

namespace Picodata.Server;

/// <summary>
/// How the definitions relate to their seal (docs/operate/integrity.md).
///
/// R1 Sealed definitions do not change through SQL: the commit is refused. A difference therefore never comes from intended DDL.
/// R2 An open seal permits every change until its time ends. After that it is a seal like any other.
/// </summary>
internal static class SealRules
{
    private const string Entry = "dbms: the seal of the definitions";

    /// <summary>R1. It guards against mistakes and needs no key, so it holds on every primary.</summary>
    public static void RequireKept(DefinitionState next, DateTimeOffset now)
    {
        if (SignedList.TryParse(next.Seal, SignedList.Definitions) is { } seal && !seal.IsOpen(now)
            && Difference.Between(seal.Digests, next.Digests) is [_, ..] differences)
        {
            throw new DbException(
                SqlStates.ObjectNotInPrerequisiteState, "the definitions are sealed, and the transaction would leave them different",
                $"{Difference.Summary(differences, 3)}.",
                "run `picodata integrity open`, repeat the change, then run `picodata integrity seal`");
        }
    }

    /// <summary>The seal is null when it is missing or not signed by the key.</summary>
    public static (SignedList? Seal, List<Difference> Differences) Check(DefinitionState state, string publicKey, DateTimeOffset now)
    {
        if (state.Seal.Length == 0)
        {
            return (null, [new(Entry, "is missing")]);
        }

        try
        {
            SignedList seal = SignedList.Verify(state.Seal, SignedList.Definitions, publicKey);
            return (seal, seal.IsOpen(now) ? [] : Difference.Between(seal.Digests, state.Digests));
        }
        catch (InvalidDataException invalid)
        {
            return (null, [new(Entry, $"is not valid: {invalid.Message}")]);
        }
    }
}
