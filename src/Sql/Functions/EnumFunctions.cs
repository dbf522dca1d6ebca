using Picodata.Core;

namespace Picodata.Sql.Functions;

/// <summary>enum_first, enum_last and enum_range. They go by the type of their arguments, which may be NULL.</summary>
internal static class EnumFunctions
{
    public static void Add(FunctionBuilder builder)
    {
        SqlType element = SqlType.AnyElement;
        Add(builder, "enum_first", [element], element, (type, _) => End(type, 0));
        Add(builder, "enum_last", [element], element, (type, _) => End(type, ^1));
        Add(builder, "enum_range", [element], SqlType.AnyArray, (type, _) => Range(type, Datum.Null, Datum.Null));
        Add(builder, "enum_range", [element, element], SqlType.AnyArray, (type, ends) => Range(type, ends[0], ends[1]));
    }

    private static void Add(FunctionBuilder builder, string name, SqlType[] parameters, SqlType result, Func<IEnumType, ReadOnlySpan<Datum>, Datum> body) => builder.Generic(
        name, parameters, result,
        (types, _) => types[0].Definition is IEnumType type
            ? (arguments, _) => body(type, arguments)
            : throw new DbException(SqlStates.UndefinedFunction, $"function {FunctionTable.Signature(name, types)} does not exist", hint: "Cast the argument to an enum."),
        isStrict: false, volatility: Volatility.Stable);

    private static Datum End(IEnumType type, Index end) => type.Values.Count > 0
        ? Datum.Custom(type.Values[end])
        : throw new DbException(SqlStates.ObjectNotInPrerequisiteState, $"enum {type.DisplayName} contains no values");

    private static Datum Range(IEnumType type, Datum first, Datum last) => Datum.Array(DatumArray.Of(
        type.Type,
        [.. type.Values.Where(value => (first.IsNull || value.CompareTo(first.As<CustomValue>()) >= 0) && (last.IsNull || value.CompareTo(last.As<CustomValue>()) <= 0)).Select(Datum.Custom)]));
}
