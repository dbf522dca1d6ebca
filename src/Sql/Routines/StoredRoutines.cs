using Picodata.Storage;
using Picodata.Storage.Files;

namespace Picodata.Sql.Routines;

/// <summary>The functions and triggers of all databases at one moment. Immutable.</summary>
internal sealed class StoredRoutines
{
    public const string Prefix = "sql:routine:";

    public static readonly StoredRoutines None = new([], []);

    private static readonly KeyRange Rows = new(RowBuilder.Key(Prefix), true, RowBuilder.Key(Prefix + "~"), false);

    private readonly Dictionary<string, (byte[] Tuple, object Routine)> rows;
    private readonly ILookup<string, StoredFunction> byName;
    private readonly Dictionary<uint, StoredFunction> byOid;
    private readonly Dictionary<uint, StoredTrigger[]> byRelation;

    private StoredRoutines(Dictionary<string, (byte[] Tuple, object Routine)> rows, List<object> all)
    {
        this.rows = rows;
        Functions = [.. all.OfType<StoredFunction>().OrderBy(function => function.Id)];
        byName = Functions.ToLookup(function => function.Name, StringComparer.Ordinal);
        byOid = Functions.ToDictionary(function => function.Oid);
        Triggers = [.. all.OfType<StoredTrigger>().Select(trigger => trigger with { Function = byOid[CatalogOids.Routine(trigger.FunctionId)] }).OrderBy(trigger => trigger.Id)];
        byRelation = Triggers.OrderBy(trigger => trigger.Name, StringComparer.Ordinal).GroupBy(trigger => trigger.RelationOid).ToDictionary(group => group.Key, group => group.ToArray());
    }

    /// <summary>Procedures too, in the order in which they were made.</summary>
    public IReadOnlyList<StoredFunction> Functions { get; }

    public IReadOnlyList<StoredTrigger> Triggers { get; }

    /// <summary>Reads those that a transaction sees. A function whose row is as in <paramref name="former"/> stays the same object, and keeps its plans.</summary>
    public static StoredRoutines Load(Transaction transaction, StoredRoutines former)
    {
        if (transaction.Schema.Space(SystemSpaces.Schema)?.Primary is null)
        {
            return None;
        }

        var rows = new Dictionary<string, (byte[] Tuple, object Routine)>();
        int same = 0;
        using IndexCursor cursor = transaction.OpenCursor(SystemSpaces.Schema, 0, Rows, false);
        while (cursor.MoveNext())
        {
            var row = new MsgPackReader(cursor.Current);
            row.ReadArrayHead();
            string key = row.ReadString();
            if (former.rows.TryGetValue(key, out (byte[] Tuple, object Routine) known) && cursor.Current.SequenceEqual(known.Tuple))
            {
                (rows[key], same) = (known, same + 1);
            }
            else
            {
                rows[key] = (cursor.Current.ToArray(), key.StartsWith(StoredFunction.Prefix, StringComparison.Ordinal) ? StoredFunction.Read(ref row) : StoredTrigger.Read(ref row));
            }
        }

        return same == rows.Count && same == former.rows.Count ? former : new StoredRoutines(rows, [.. rows.Values.Select(one => one.Routine)]);
    }

    /// <summary>Reads over a value of a map, and gives what it is given.</summary>
    public static T Skip<T>(ref MsgPackReader row, T unchanged)
    {
        row.Skip();
        return unchanged;
    }

    /// <summary>Whether any schema has one of this name.</summary>
    public bool Has(string name) => byName.Contains(name);

    public IEnumerable<StoredFunction> Named(uint schemaOid, string name) => byName[name].Where(function => function.SchemaOid == schemaOid);

    public StoredFunction? Find(uint schemaOid, string name, IEnumerable<uint> inputOids) => Named(schemaOid, name).FirstOrDefault(function => function.InputOids.SequenceEqual(inputOids));

    public StoredFunction? Find(uint oid) => byOid.GetValueOrDefault(oid);

    /// <summary>In the order of their names, in which they fire.</summary>
    public StoredTrigger[] TriggersOf(uint relationOid) => byRelation.GetValueOrDefault(relationOid, []);
}
