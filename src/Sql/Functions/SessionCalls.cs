using System.Collections.Frozen;
using Picodata.Core;

namespace Picodata.Sql.Functions;

/// <summary>
/// Keeps built-in functions from using admin's rights for an expression that another user may have written (docs/internals/rights.md).
/// Every volatile built-in function is refused there, unless it is known to compute nothing but a value.
/// </summary>
internal static class SessionCalls
{
    private static readonly FrozenSet<string> Harmless =
    [
        "clock_timestamp", "timeofday", "random", "gen_random_uuid", "gen_random_bytes", "gen_salt",
        "uuid_generate_v1", "uuid_generate_v1mc", "uuid_generate_v4", "pgp_sym_encrypt", "pgp_sym_encrypt_bytea",
    ];

    public static bool IsHarmless(FunctionDef function) => function.StoredCall is null && Harmless.Contains(function.Name);

    /// <summary>Returns the body that calls of a function run.</summary>
    public static ScalarBody? Guard(FunctionDef function, ScalarBody? body)
    {
        if (body is null || function is not { Volatility: Volatility.Volatile, StoredCall: null } || IsHarmless(function))
        {
            return body;
        }

        return (arguments, context) =>
        {
            Admit(function.Name, context);
            return body(arguments, context);
        };
    }

    /// <summary>Throws 42501 while such an expression runs.</summary>
    public static void Admit(string function, EvaluationContext context)
    {
        if (context.Session?.RestrictedObject is { } name)
        {
            throw new DbException(
                SqlStates.InsufficientPrivilege, $"cannot call {function}() with admin's privileges within security-restricted operation",
                $"The call runs for \"{name}\", whose stored expressions other users may have changed.",
                "If the call is intended, move it into a VOLATILE function that admin owns.");
        }
    }
}
