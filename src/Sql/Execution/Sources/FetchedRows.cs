using Picodata.Core;
using Picodata.Storage;

namespace Picodata.Sql.Execution;

/// <summary>
/// The rows of a spread table that a <see cref="Plans.KeyProbe"/> needs for the coming outer rows, by their keys.
///
/// Some keys are never used, and others have too many rows. So each use earns what a round trip costs, and a fetch spends what it has
/// read. Nothing is fetched in debt, which keeps the cost near that of asking for each key alone.
/// </summary>
internal sealed class FetchedRows(ProbeShape shape, SpreadTable table, ExecutionContext context)
{
    /// <summary>Reading this many bytes takes about as long as a round trip. A key with more is left to its places.</summary>
    private const int TripBytes = 16 << 10;

    /// <summary>The cost of a row or key beside its bytes, of a key that is given up, and of a whole fetch at most.</summary>
    private const int EntryBytes = 32, GivenUpBytes = 4 * TripBytes, MostBytes = 256 << 10;

    private readonly IndexOrder order = context.Transaction.OrderOf(shape.SpaceId, shape.IndexId);
    private readonly Types.TupleWriter writer = new();

    /// <summary>Null for a key with too many rows.</summary>
    private readonly Dictionary<byte[], List<byte[]>?> byKey = new(SameBytes.Instance);
    private List<byte[]>? selected;
    private int mostKeys = RowsAhead.MostRows;
    private long credit;

    /// <summary>The only row of a unique key; empty if it has none.</summary>
    public ReadOnlySpan<byte> Only => selected is [var row] ? row : default;

    /// <summary>Selects the rows of the key that the cells have now. False when the places have to be asked for them.</summary>
    public bool TrySelect()
    {
        credit += TripBytes;
        if (KeyOfCells() is not { } key)
        {
            return false;
        }

        if (!byKey.ContainsKey(key) && credit > 0 && ComingKeys(key) is { Count: > 1 } keys)
        {
            Fetch(keys);
        }

        return (selected = byKey.GetValueOrDefault(key)) is not null;
    }

    /// <param name="range">Within the selected key.</param>
    public IndexCursor Open(KeyRange range, bool descending)
    {
        IEnumerable<byte[]> rows = descending ? Enumerable.Reverse(selected!) : selected!;
        return new Cursor(rows.Where(row => order.Includes(range, row)).GetEnumerator());
    }

    /// <summary>Null for a key that has a NULL or cannot be computed. The scan raises the error if it comes to that key.</summary>
    private byte[]? KeyOfCells()
    {
        try
        {
            return shape.Key.TryWrite([], writer, context) ? writer.Written.ToArray() : null;
        }
        catch (DbException error) when (error.SqlState != SqlStates.QueryCanceled)
        {
            return null;
        }
    }

    private List<byte[]> ComingKeys(byte[] first)
    {
        List<byte[]> keys = [first];
        var seen = new HashSet<byte[]>(keys, SameBytes.Instance);
        Datum[] current = Array.ConvertAll(shape.Bindings, binding => context.Cells[binding.Cell]);
        foreach (Datum[] row in (context.States[shape.Window] as ComingRows)?.Later.TakeWhile(_ => keys.Count < mostKeys) ?? [])
        {
            Array.ForEach(shape.Bindings, binding => context.Cells[binding.Cell] = row[binding.Slot]);
            if (KeyOfCells() is { } key && seen.Add(key))
            {
                keys.Add(key);
            }
        }

        for (int i = 0; i < current.Length; i++)
        {
            context.Cells[shape.Bindings[i].Cell] = current[i];
        }

        return keys;
    }

    private void Fetch(List<byte[]> keys)
    {
        byKey.Clear();
        IKeyedRows found = context.Spread!.Transaction.LookUp(table, shape.IndexId, keys.ConvertAll(key => (ReadOnlyMemory<byte>)key));
        int spent = TripBytes;
        foreach (byte[] key in keys.TakeWhile(_ => spent < MostBytes))
        {
            using IndexCursor cursor = found.OpenNext();
            (List<byte[]> rows, int bytes) = ([], EntryBytes + key.Length);
            while (bytes <= TripBytes && cursor.MoveNext())
            {
                rows.Add(cursor.Current.ToArray());
                bytes += EntryBytes + rows[^1].Length;
            }

            byKey.Add(key, bytes <= TripBytes ? rows : null);
            spent += bytes <= TripBytes ? bytes : Math.Max(bytes, GivenUpBytes);
        }

        credit -= spent;
        mostKeys = Math.Min(byKey.Count < keys.Count ? byKey.Count + 1 : 2 * mostKeys, RowsAhead.MostRows);
    }

    private sealed class Cursor(IEnumerator<byte[]> rows) : IndexCursor
    {
        public override ReadOnlySpan<byte> Current => rows.Current;

        public override bool MoveNext() => rows.MoveNext();
    }
}
