using Picodata.Core;
using Picodata.Sql.Parsing;

namespace Picodata.Sql;

/// <summary>A command of a direct block that needs no rows. The client's instance answers it (docs/internals/direct.md).</summary>
/// <param name="Tag">Of its CommandComplete.</param>
public sealed record BlockCommand(BlockVerb Verb, string Tag)
{
    public static readonly BlockCommand Commit = new(BlockVerb.Commit, "COMMIT"), Rollback = new(BlockVerb.Rollback, "ROLLBACK");

    /// <summary>What BEGIN says; null for the session's default.</summary>
    public bool? IsReadOnly { get; private init; }

    public string? Savepoint { get; private init; }

    internal SetStatement? Setting { get; private init; }

    /// <summary>Null for every other text, also for modes that a direct block does not have.</summary>
    public static BlockCommand? Of(string sql)
    {
        try
        {
            return (BriefPlans.IsTransactionControl(sql) || MaySet(sql)) && SqlParser.ParseScript(sql) is [var only] ? Of(only) : null;
        }
        catch (DbException)
        {
            return null; // The session will raise the error.
        }
    }

    internal static BlockCommand? Of(Statement statement) => statement switch
    {
        SetStatement { Scope: SetScope.Local } set => new BlockCommand(BlockVerb.Set, "SET") { Setting = set },
        TransactionStatement { AndChain: false, Modes: { Isolation: null or "read committed", IsDeferrable: null } } command => Of(command),
        _ => null,
    };

    private static BlockCommand? Of(TransactionStatement command) => command.Verb switch
    {
        TransactionVerb.Begin => new(BlockVerb.Begin, "BEGIN") { IsReadOnly = command.Modes.IsReadOnly },
        TransactionVerb.StartTransaction => new(BlockVerb.Begin, "START TRANSACTION") { IsReadOnly = command.Modes.IsReadOnly },
        TransactionVerb.Commit => Commit,
        TransactionVerb.Rollback => Rollback,
        TransactionVerb.Savepoint => new(BlockVerb.Savepoint, "SAVEPOINT") { Savepoint = command.Name },
        TransactionVerb.Release => new(BlockVerb.Release, "RELEASE") { Savepoint = command.Name },
        _ => null,
    };

    /// <summary>The meaning of a backslash depends on a setting.</summary>
    private static bool MaySet(string sql) =>
        sql.Length <= DirectText.Longest && sql.StartsWith("set local", StringComparison.OrdinalIgnoreCase) && !sql.Contains('\\');
}

/// <summary>The kinds of <see cref="BlockCommand"/>.</summary>
public enum BlockVerb
{
    Begin,
    Commit,
    Rollback,
    Savepoint,
    Release,
    Set,
}
