using Picodata.Core;
using Picodata.Sql.Functions;

namespace Picodata.Sql;

/// <summary>A support function of an aggregate, resolved for the types of one call.</summary>
/// <param name="Result">May be a domain.</param>
/// <param name="Stored">Null for a built-in function.</param>
/// <param name="BuiltIn">Null for a stored function.</param>
internal sealed record SupportCall(string Name, SqlType Result, CalledFunction? Stored, ResolvedFunction? BuiltIn)
{
    public uint Oid => Stored?.Function.Oid ?? BuiltIn!.Definition.Oid;

    public bool IsStrict => Stored?.Function.IsStrict ?? BuiltIn!.IsStrict;

    public bool IsVolatile => (Stored?.Function.Volatility ?? BuiltIn!.Volatility) == Volatility.Volatile;

    /// <summary>42804 when an argument would have to be converted: values are passed as they are.</summary>
    /// <param name="given">The types of the state and of the further arguments. None is polymorphic.</param>
    public static SupportCall Resolve(SupportFunction support, SqlType[] given, CatalogSnapshot catalog)
    {
        SqlType[] values = Array.ConvertAll(given, DomainType.BaseOf);
        if (support.BuiltInName is { } name)
        {
            // built-in functions take bigint where those of PostgreSQL take integer
            ResolvedFunction builtIn = FunctionTable.BuiltIn.Resolve(name, values);
            return values.Zip(builtIn.ArgumentTypes).All(pair => IsWidened(pair.First, pair.Second) || Passes(pair.First, pair.Second))
                ? new SupportCall(name, builtIn.ResultType, null, builtIn)
                : throw NeedsConversion(name, builtIn.ArgumentTypes);
        }

        StoredFunction function = catalog.StoredRoutines.Find(support.Oid)!;
        SqlType[] declared = [.. function.InputOids.Select(oid => StoredFunction.TypeOf(catalog, oid))];
        Func<SqlType, SqlType> actual = Substitution(declared, values);
        CalledFunction called = CalledFunction.Of(function, catalog, actual);
        return given.Zip(declared).All(pair => Passes(pair.First, actual(pair.Second)))
            ? new SupportCall(function.Name, called.Result.Declared, called, null)
            : throw NeedsConversion(function.Name, declared);
    }

    /// <summary>Gives the type that stands for a polymorphic one in a call with these arguments, and any other type as it is.</summary>
    public static Func<SqlType, SqlType> Substitution(SqlType[] declared, SqlType[] arguments)
    {
        PolymorphicTypes bound = PolymorphicTypes.Bind(declared, arguments).GetValueOrDefault();
        return type => PolymorphicTypes.IsPolymorphic(type) ? bound.Replace(type, SqlType.Unknown) : type;
    }

    /// <summary>True when a value of one type is a value of the other without a conversion or a check.</summary>
    public static bool Passes(SqlType from, SqlType to) =>
        from == to || (DomainType.BaseOf(from) is var values && (values == to || (values == SqlType.Varchar && to == SqlType.Text)));

    private static bool IsWidened(SqlType from, SqlType to) =>
        (from.Element ?? from, to.Element ?? to) is ({ IsInteger: true } narrow, { IsInteger: true } wide) && narrow.Length <= wide.Length;

    private static DbException NeedsConversion(string name, IReadOnlyList<SqlType> parameters) => new(
        SqlStates.DatatypeMismatch, $"function {FunctionTable.Signature(name, parameters)} requires run-time type coercion",
        hint: "give the aggregate and its state the types of the function's parameters");
}
