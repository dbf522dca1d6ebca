using Picodata.Sql.Routines;

namespace Picodata.Sql;

// Functions and triggers.
public sealed partial class CatalogSnapshot
{
    internal StoredRoutines StoredRoutines { get; init; } = StoredRoutines.None;

    /// <summary>The functions and procedures of the database.</summary>
    internal IEnumerable<StoredFunction> StoredFunctions =>
        StoredRoutines.Functions.Where(function => function is not StoredNotation && Holds(function.SchemaOid));

    /// <summary>The operators and casts of the database.</summary>
    internal IEnumerable<StoredNotation> StoredNotations =>
        StoredRoutines.Functions.OfType<StoredNotation>().Where(notation => Holds(notation.SchemaOid));

    /// <summary>Where a function's name is looked up. The session's own schema counts only when it is written, so that nobody can slip one in.</summary>
    internal IEnumerable<SchemaDef> SchemasOfFunctions(string? qualifier) => SchemasFor(qualifier).Where(schema => qualifier is not null || !schema.IsTemporary);

    /// <summary>Whether its bare name leads to it.</summary>
    internal bool IsVisible(StoredFunction function) =>
        (function is StoredOperator ? FindOperators(null, function.Name) : FindFunctions(null, function.Name))
            .Any(found => found.Id == function.Id);

    /// <summary>As <see cref="FindFunctions"/>.</summary>
    internal IEnumerable<StoredOperator> FindOperators(string? schema, string symbol) => !StoredRoutines.Operators.Contains(symbol) ? []
        : SchemasOfFunctions(schema).SelectMany(one => StoredRoutines.Operators[symbol].Where(found => found.SchemaOid == one.Oid))
            .DistinctBy(found => string.Join(',', found.InputOids));

    internal StoredCast? FindCast(uint source, uint target) =>
        StoredRoutines.Casts[source].FirstOrDefault(cast => cast.ResultOid == target && Holds(cast.SchemaOid));

    /// <summary>Those that a name may mean, in the order of the path, without those that an earlier one hides.</summary>
    internal IEnumerable<StoredFunction> FindFunctions(string? schema, string name) => !StoredRoutines.Has(name) ? []
        : SchemasOfFunctions(schema).SelectMany(one => StoredRoutines.Named(one.Oid, name)).DistinctBy(function => string.Join(',', function.InputOids));
}
