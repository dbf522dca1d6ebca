using Picodata.Storage.Files;

namespace Picodata.Sql;

/// <summary>The functions and triggers of all databases at one moment. Immutable.</summary>
internal sealed class StoredRoutines
{
    public static readonly StoredRoutines None = new([], []);

    private readonly Dictionary<string, (byte[] Tuple, object Routine)> rows;
    private readonly ILookup<string, StoredFunction> byName;
    private readonly Dictionary<uint, StoredFunction> byOid;
    private readonly Dictionary<uint, StoredTrigger[]> byRelation;

    private StoredRoutines(Dictionary<string, (byte[] Tuple, object Routine)> rows, List<object> all)
    {
        this.rows = rows;
        Functions = [.. all.OfType<StoredFunction>().OrderBy(function => function.Id)];
        byName = Functions.Where(function => function is not StoredNotation).ToLookup(function => function.Name, StringComparer.Ordinal);
        Operators = Functions.OfType<StoredOperator>().ToLookup(one => one.Name, StringComparer.Ordinal);
        Casts = Functions.OfType<StoredCast>().ToLookup(one => one.SourceOid);
        byOid = Functions.Concat(BuiltInRoutines.Triggers).ToDictionary(function => function.Oid);
        Triggers = [.. all.OfType<StoredTrigger>().Select(trigger => trigger with { Function = byOid[CatalogOids.Routine(trigger.FunctionId)] }).OrderBy(trigger => trigger.Id)];
        byRelation = Triggers.OrderBy(trigger => trigger.Name, StringComparer.Ordinal).GroupBy(trigger => trigger.RelationOid).ToDictionary(group => group.Key, group => group.ToArray());
    }

    /// <summary>Procedures, operators and casts too, in the order in which they were made.</summary>
    public IReadOnlyList<StoredFunction> Functions { get; }

    /// <summary>By their symbols.</summary>
    public ILookup<string, StoredOperator> Operators { get; }

    /// <summary>By the oids of their source types.</summary>
    public ILookup<uint, StoredCast> Casts { get; }

    public bool HasNotations => Operators.Count + Casts.Count > 0;

    public IReadOnlyList<StoredTrigger> Triggers { get; }

    /// <summary>The routines of these rows, by their keys; <paramref name="former"/> when they are those.</summary>
    public static StoredRoutines Of(Dictionary<string, (byte[] Tuple, object Routine)> rows, StoredRoutines former) =>
        rows.Count == former.rows.Count && rows.All(row => former.rows.GetValueOrDefault(row.Key).Tuple == row.Value.Tuple)
            ? former
            : new StoredRoutines(rows, [.. rows.Values.Select(one => one.Routine)]);

    /// <summary>True when no lasting function of an earlier catalog has been changed or dropped.</summary>
    public bool HasFunctionsOf(CatalogSnapshot earlier) => ReferenceEquals(this, earlier.StoredRoutines)
        || earlier.StoredRoutines.rows.All(row => row.Value.Routine is not StoredFunction function
            || earlier.Namespaces.FindSchema(function.SchemaOid) is { IsTemporary: true }
            || Unchanged(row.Key, row.Value.Tuple) is not null);

    /// <summary>What was loaded from the same row; null when the row is new or has changed.</summary>
    public (byte[] Tuple, object Routine)? Unchanged(string key, ReadOnlySpan<byte> tuple) =>
        rows.TryGetValue(key, out (byte[] Tuple, object Routine) known) && tuple.SequenceEqual(known.Tuple) ? known : null;

    /// <summary>Reads over a value of a map, and gives what it is given.</summary>
    public static T Skip<T>(ref MsgPackReader row, T unchanged)
    {
        row.Skip();
        return unchanged;
    }

    /// <summary>Whether any schema has one of this name.</summary>
    public bool Has(string name) => byName.Contains(name);

    public IEnumerable<StoredFunction> Named(uint schemaOid, string name) => byName[name].Where(function => function.SchemaOid == schemaOid);

    /// <summary>The overloads that the name of a function or of an operator stands for.</summary>
    public IEnumerable<StoredFunction> Named(NameKind kind, uint schemaOid, string name) =>
        kind == NameKind.Operator ? Operators[name].Where(one => one.SchemaOid == schemaOid) : Named(schemaOid, name);

    public StoredFunction? Find(uint schemaOid, string name, IEnumerable<uint> inputOids) => Named(schemaOid, name).FirstOrDefault(function => function.InputOids.SequenceEqual(inputOids));

    public StoredFunction? Find(uint oid) => byOid.GetValueOrDefault(oid);

    /// <summary>In the order of their names, in which they fire.</summary>
    public StoredTrigger[] TriggersOf(uint relationOid) => byRelation.GetValueOrDefault(relationOid, []);
}
