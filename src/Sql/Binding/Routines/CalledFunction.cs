using Picodata.Core;
using Picodata.Sql.Functions;

namespace Picodata.Sql;

/// <summary>A function with the types that one call gives its polymorphic parameters.</summary>
/// <param name="Parameters">One for each of the function's, outputs too.</param>
/// <param name="Result">Of one row, when it returns a set.</param>
internal sealed record CalledFunction(StoredFunction Function, IReadOnlyList<VariableType> Parameters, VariableType Result)
    : IStoredCall
{
    Volatility IStoredCall.Volatility => Function.Volatility;

    /// <summary>For the context of errors.</summary>
    public string Signature { get; init; } = Function.Name;

    /// <summary>Calls that are equal in this and in their function share their plans.</summary>
    public string Variant { get; init; } = "";

    /// <summary>Of CALL: for each output the place of its argument; -1 where it has none.</summary>
    public IReadOnlyList<int> OutputArguments { get; init; } = [];

    /// <param name="actual">Gives the type that stands for a polymorphic one, and any other as it is.</param>
    public static CalledFunction Of(StoredFunction function, CatalogSnapshot catalog, Func<SqlType, SqlType> actual)
    {
        VariableType[] types =
            [.. function.Parameters.Select(parameter => new VariableType(actual(StoredFunction.TypeOf(catalog, parameter.TypeOid))))];
        (string, SqlType)[] outputs =
        [
            .. function.Parameters.Zip(types).Where(pair => pair.First.IsOutput).Select(
                (pair, i) => (pair.First.Name.Length > 0 ? pair.First.Name : $"column{i + 1}", pair.Second.Type)),
        ];
        bool isRecord = outputs.Length > (function.IsProcedure ? 0 : 1);
        return new CalledFunction(function, types,
            isRecord ? VariableType.Of(outputs) : new VariableType(actual(StoredFunction.TypeOf(catalog, function.ResultOid))))
        {
            Signature = function.Signature(catalog),
            Variant = string.Join(',', types.Select(type => type.Declared.Oid)),
        };
    }
}
