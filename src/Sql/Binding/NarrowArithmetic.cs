using Picodata.Core;
using Picodata.Sql.Functions;

namespace Picodata.Sql;

/// <summary>Arithmetic on smallint and integer either checks the range of its type, or has 64 bits.</summary>
internal static class NarrowArithmetic
{
    public static bool IsChecked(BoundCall call) =>
        call.Function is { ResultType: { IsInteger: true, Length: < 8 }, Definition.StoredCall: null }
        && call.Arguments.All(argument => argument.Type.IsInteger)
        && (call.Operator is not null || call.Function.Name is "abs" or "gcd" or "lcm");

    /// <summary>The same call with the function for bigint.</summary>
    public static BoundCall Unchecked(BoundCall call) => call with
    {
        Function = call.Operator is null ? FunctionTable.BuiltIn.Resolve(call.Function.Name, [.. call.Arguments.Select(_ => SqlType.Int8)])
            : call.Arguments.Count == 1 ? OperatorTable.ResolvePrefix(call.Operator, SqlType.Int8)
            : OperatorTable.Resolve(call.Operator, SqlType.Int8, SqlType.Int8),
    };
}
