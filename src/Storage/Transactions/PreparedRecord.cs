using Picodata.Storage.Files;

namespace Picodata.Storage;

/// <summary>
/// What is written of a transaction that has promised to commit when somebody else says so (docs/internals/sharding.md). Specification:
///
/// X1 The record is rows <c>["pico:prepared:TRANSACTION:PART", bytes]</c> of <c>_schema</c>, written by one commit: ordinary rows for replicas, snapshots, copies and Tarantool. The bytes of all parts
///    in order are the writes in theirs: id of the space, true for a deletion, then the primary key or the tuple. What the writes rest on precedes the record in the log, so nothing of it can be taken back
///    once the record is acknowledged.
/// X2 The rows and unique keys that are written stay locked by a <see cref="Transaction"/> that has nothing left but its locks, until the end is acknowledged. It is made anew from the record when it is gone.
/// X3 The writes are applied and the record is deleted by one commit. So it can be taken back, and be done again.
/// X4 When the home's log drops or empties a table, writes to it go from all records in the same commit: they are older.
/// X5 A record may have a note, the row <c>["pico:prepared:TRANSACTION:note", bytes]</c>.
/// It stays until the record ends, also without any write. Its bytes are the caller's.
/// X6 If the transaction also changes definitions at the home, the record has the empty part <c>definitions</c>. No global row is applied
/// until such a record has ended, because the new definitions hold only for the rows after it.
/// </summary>
internal static class PreparedRecord
{
    private const string NotePart = "note", DefinitionsPart = "definitions";

    private static readonly string Prefix = KeyFamily.Prepared.Text;

    /// <summary>A part is never longer, and never more than half of the largest tuple.</summary>
    private const int MostBytes = 256 << 10;

    /// <summary>Appends one write.</summary>
    public static void Add(MsgPackWriter writes, uint spaceId, bool isDelete, ReadOnlySpan<byte> keyOrTuple)
    {
        writes.WriteUInt64(spaceId);
        writes.WriteBoolean(isDelete);
        writes.WriteRaw(keyOrTuple);
    }

    /// <summary>The rows of a record.</summary>
    private static List<RecoveredRow> Rows(Guid transaction, ReadOnlySpan<byte> writes, int maxTupleSize)
    {
        int length = Math.Min(MostBytes, maxTupleSize / 2);
        var rows = new List<RecoveredRow>();
        for (; !writes.IsEmpty; writes = writes[Math.Min(length, writes.Length)..])
            rows.Add(Row(transaction, $"{rows.Count:D8}", writes[..Math.Min(length, writes.Length)]));
        return rows;
    }

    /// <summary>All rows of a new record. One that stands for locks alone has a single empty part.</summary>
    /// <param name="note">Empty for none.</param>
    /// <param name="precedesDefinitions">See X6.</param>
    public static List<RecoveredRow> Make(
        Guid transaction, ReadOnlySpan<byte> writes, ReadOnlySpan<byte> note, bool precedesDefinitions, int maxTupleSize)
    {
        List<RecoveredRow> rows = Rows(transaction, writes, maxTupleSize);
        if (precedesDefinitions)
            rows.Add(Row(transaction, DefinitionsPart, default));
        if (!note.IsEmpty || rows.Count == 0)
            rows.Add(note.IsEmpty ? Row(transaction, $"{0:D8}", default) : Note(transaction, note));
        return rows;
    }

    /// <summary>True when any record precedes definitions (X6).</summary>
    public static bool AnyPrecedesDefinitions(ReadView view) => FindAll(view).Exists(transaction =>
    {
        byte[] key = SystemSpaces.SchemaKey($"{Prefix}{transaction:N}:{DefinitionsPart}");
        using IndexCursor part = view.OpenCursor(SystemSpaces.Schema, 0, KeyRange.Prefix(key), descending: false);
        return part.MoveNext();
    });

    /// <summary>The row of a note.</summary>
    private static RecoveredRow Note(Guid transaction, ReadOnlySpan<byte> note) => Row(transaction, NotePart, note);

    /// <summary>Null when there is no record, or it has no note.</summary>
    public static byte[]? ReadNote(ReadView view, Guid transaction)
    {
        using IndexCursor cursor = Open(view, transaction.ToString("N") + ":");
        while (cursor.MoveNext())
        {
            var row = new MsgPackReader(cursor.Current);
            row.ReadArrayHead();
            if (IsNote(row.ReadString()))
                return row.ReadBinary().ToArray();
        }
        return null;
    }

    /// <summary>All transactions that have a record.</summary>
    public static List<Guid> FindAll(ReadView view)
    {
        var found = new List<Guid>();
        using IndexCursor cursor = Open(view, "");
        while (cursor.MoveNext())
        {
            var row = new MsgPackReader(cursor.Current);
            row.ReadArrayHead();
            Guid transaction = Guid.ParseExact(row.ReadString().AsSpan(Prefix.Length, 32), "N");
            if (found.Count == 0 || found[^1] != transaction)
                found.Add(transaction);
        }
        return found;
    }

    /// <summary>The writes of a record, and the deletions that end it; both empty when there is none.</summary>
    public static (List<RecoveredRow> Writes, List<RecoveredRow> End) Read(ReadView view, Guid transaction)
    {
        var end = new List<RecoveredRow>();
        var bytes = new MsgPackWriter();
        using IndexCursor cursor = Open(view, transaction.ToString("N") + ":");
        while (cursor.MoveNext())
        {
            var row = new MsgPackReader(cursor.Current);
            row.ReadArrayHead();
            string key = row.ReadString();
            end.Add(new RecoveredRow(RecoveredOperation.Delete, SystemSpaces.Schema, Key: SystemSpaces.SchemaKey(key)));
            if (!IsNote(key))
                bytes.WriteRaw(row.ReadBinary());
        }
        return (Decode(bytes.ToArray()), end);
    }

    /// <summary>What changes the records so that they write nothing to these spaces any more (X4).</summary>
    public static List<RecoveredRow> Without(ReadView view, HashSet<uint> spaces, int maxTupleSize)
    {
        var changes = new List<RecoveredRow>();
        foreach (Guid transaction in FindAll(view))
        {
            (List<RecoveredRow> writes, List<RecoveredRow> end) = Read(view, transaction);
            if (!writes.Exists(row => spaces.Contains(row.SpaceId)))
                continue;
            var left = new MsgPackWriter();
            foreach (RecoveredRow row in writes.Where(row => !spaces.Contains(row.SpaceId)))
                Add(left, row.SpaceId, row.Operation == RecoveredOperation.Delete, row.Operation == RecoveredOperation.Delete ? row.Key.Span : row.Tuple.Span);
            changes.AddRange(end);
            changes.AddRange(Rows(transaction, left.WrittenSpan, maxTupleSize));
            if (ReadNote(view, transaction) is { } note)
                changes.Add(Note(transaction, note));
        }
        return changes;
    }

    private static bool IsNote(string key) => key.EndsWith(NotePart, StringComparison.Ordinal);

    private static RecoveredRow Row(Guid transaction, string part, ReadOnlySpan<byte> bytes)
    {
        var row = new MsgPackWriter(bytes.Length + 80);
        row.WriteArrayHead(2);
        row.WriteString($"{Prefix}{transaction:N}:{part}");
        row.WriteBinary(bytes);
        return new RecoveredRow(RecoveredOperation.Insert, SystemSpaces.Schema, row.ToArray());
    }

    private static List<RecoveredRow> Decode(byte[] bytes)
    {
        var writes = new List<RecoveredRow>();
        var reader = new MsgPackReader(bytes);
        while (!reader.AtEnd)
        {
            uint space = reader.ReadUInt32();
            bool isDelete = reader.ReadBoolean();
            int start = reader.Position;
            reader.Skip();
            ReadOnlyMemory<byte> row = bytes.AsMemory(start, reader.Position - start);
            writes.Add(isDelete ? new RecoveredRow(RecoveredOperation.Delete, space, Key: row) : new RecoveredRow(RecoveredOperation.Replace, space, row));
        }
        return writes;
    }

    /// <summary>Rows whose key begins so: ';' comes behind ':'.</summary>
    private static IndexCursor Open(ReadView view, string start)
    {
        string from = Prefix + start;
        return view.OpenCursor(SystemSpaces.Schema, 0, new KeyRange(SystemSpaces.SchemaKey(from), true, SystemSpaces.SchemaKey(from[..^1] + ";"), false), descending: false);
    }
}
