using System.Globalization;
using Picodata.Storage;
using Picodata.Storage.Files;

namespace Picodata.Sql;

/// <summary>A row of <c>_schema</c> while it is loaded.</summary>
internal ref struct KeyedRow
{
    /// <summary>Stands after the key.</summary>
    public MsgPackReader Value;

    public required ReadOnlySpan<byte> Tuple { get; init; }

    public required string Key { get; init; }

    /// <summary>The key without its prefix.</summary>
    public required ReadOnlySpan<char> Suffix { get; init; }

    public readonly uint Id => uint.Parse(Suffix, CultureInfo.InvariantCulture);
}

/// <summary>
/// Collects the SQL catalog's rows of <c>_schema</c> for <see cref="CatalogLoader"/>. <see cref="CatalogKey"/> says where each row goes.
/// </summary>
/// <param name="former">An earlier catalog. Objects whose rows are unchanged are taken from it, and so keep their plans.</param>
internal sealed class LoadedRows(CatalogState? former)
{
    private readonly List<byte[]> types = [];
    private readonly Dictionary<string, (byte[] Tuple, object Routine)> routines = [];

    public delegate object RoutineReader(ref MsgPackReader row);

    public Namespaces Namespaces { get; } = new();

    public Dictionary<uint, TableExtras> Extras { get; } = [];

    /// <summary>The rows that <see cref="Extras"/> were read from.</summary>
    public Dictionary<uint, byte[]> ExtraRows { get; } = [];

    public List<string> WidenedKeys { get; } = [];

    public List<ViewDef> Views { get; } = [];

    /// <summary>The columns that own sequences, by the ids of the sequences.</summary>
    public Dictionary<uint, (uint Space, int Ordinal)> SequenceColumns { get; } = [];

    public Dictionary<uint, uint> SequenceOwners { get; } = [];

    public Dictionary<uint, SequenceNotes> SequenceNotes { get; } = [];

    /// <summary>Made at the first use, which must follow the last row of a type.</summary>
    public UserTypes Types => field ??= UserTypes.Of(types, Namespaces, former?.Catalog.Types ?? UserTypes.None);

    /// <summary>Made at the first use, which must follow the last row of a function or trigger.</summary>
    public StoredRoutines Routines => field ??= StoredRoutines.Of(routines, FormerRoutines);

    private StoredRoutines FormerRoutines => former?.Catalog.StoredRoutines ?? StoredRoutines.None;

    /// <summary>Reads the rows that a transaction sees. Rows with other keys are skipped.</summary>
    public static LoadedRows Read(Transaction transaction, CatalogState? former)
    {
        var rows = new LoadedRows(former);
        if (transaction.Schema.Space(SystemSpaces.Schema)?.Primary is null)
        {
            return rows;
        }

        using IndexCursor cursor = transaction.OpenCursor(SystemSpaces.Schema, 0, KeyRange.All, false);
        while (cursor.MoveNext())
        {
            var reader = new MsgPackReader(cursor.Current);
            reader.ReadArrayHead();
            string key = reader.ReadString();
            if (CatalogKey.Of(key) is { } known)
            {
                var row = new KeyedRow { Tuple = cursor.Current, Key = key, Suffix = key.AsSpan(known.Prefix.Length), Value = reader };
                known.Load(rows, ref row);
            }
        }

        return rows;
    }

    public void AddTable(ref KeyedRow row)
    {
        uint id = row.Id;
        bool isSame = former?.ExtraRows.GetValueOrDefault(id) is { } known && row.Tuple.SequenceEqual(known);
        ExtraRows[id] = isSame ? former!.ExtraRows[id] : row.Tuple.ToArray();
        Extras[id] = isSame ? former!.Extras[id] : TableExtras.Read(ref row.Value);
    }

    public void AddView(ref KeyedRow row) => Views.Add(ViewRow.Read(row.Suffix.ToString(), Namespaces, ref row.Value, Types.ByStoredName));

    public void AddSequenceColumn(ref KeyedRow row)
    {
        row.Value.ReadArrayHead();
        SequenceColumns[row.Id] = (row.Value.ReadUInt32(), (int)row.Value.ReadUInt32());
    }

    public void AddType(ref KeyedRow row) => types.Add(row.Tuple.ToArray());

    public void AddRoutine(ref KeyedRow row, RoutineReader read) =>
        routines[row.Key] = FormerRoutines.Unchanged(row.Key, row.Tuple) ?? (row.Tuple.ToArray(), read(ref row.Value));
}
