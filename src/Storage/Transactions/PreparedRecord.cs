using Picodata.Core;
using Picodata.Storage.Files;

namespace Picodata.Storage;

/// <summary>
/// What is written of a transaction that has promised to commit when somebody else says so (docs/internals/commits.md). Specification:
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

    /// <summary>All rows of a new record, each valid until the next is taken. A record for locks alone has a single empty part.</summary>
    /// <param name="note">Empty for none.</param>
    /// <param name="precedesDefinitions">See X6.</param>
    public static IEnumerable<RecoveredRow> Make(
        Guid transaction, IEnumerable<RecoveredRow> writes, byte[] note, bool precedesDefinitions, int maxTupleSize)
    {
        if (note.Length > maxTupleSize / 2)
            throw new DbException(SqlStates.ProgramLimitExceeded, "the note of a prepared transaction does not fit in a row");
        var row = new MsgPackWriter();
        int parts = 0;
        foreach (ReadOnlyMemory<byte> part in PreparedWrites.Encode(writes, Math.Min(MostBytes, maxTupleSize / 2)))
            yield return Row(transaction, $"{parts++:D8}", part.Span, row);
        if (precedesDefinitions)
            yield return Row(transaction, DefinitionsPart, default, row);
        if (note.Length > 0 || parts == 0)
            yield return Row(transaction, note.Length > 0 ? NotePart : $"{0:D8}", note, row);
    }

    /// <summary>True when any record precedes definitions (X6).</summary>
    public static bool AnyPrecedesDefinitions(ReadView view) => FindAll(view).Exists(transaction =>
    {
        byte[] key = SystemSpaces.SchemaKey($"{Prefix}{transaction:N}:{DefinitionsPart}");
        using IndexCursor part = view.OpenCursor(SystemSpaces.Schema, 0, KeyRange.Prefix(key), descending: false);
        return part.MoveNext();
    });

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

    /// <summary>The writes of a record, each valid until the next is taken. The view must stay open meanwhile.</summary>
    public static IEnumerable<RecoveredRow> Writes(ReadView view, Guid transaction)
    {
        using IndexCursor cursor = Open(view, transaction.ToString("N") + ":");
        foreach (RecoveredRow write in PreparedWrites.Decode(AppendPart))
            yield return write;

        bool AppendPart(MsgPackWriter bytes)
        {
            if (!cursor.MoveNext())
                return false;
            var row = new MsgPackReader(cursor.Current);
            row.ReadArrayHead();
            bytes.WriteRaw(IsNote(row.ReadString()) ? default : row.ReadBinary());
            return true;
        }
    }

    /// <summary>The deletions that end a record; none when there is no such record.</summary>
    public static List<RecoveredRow> End(ReadView view, Guid transaction)
    {
        var end = new List<RecoveredRow>();
        using IndexCursor cursor = Open(view, transaction.ToString("N") + ":");
        while (cursor.MoveNext())
        {
            var row = new MsgPackReader(cursor.Current);
            row.ReadArrayHead();
            end.Add(new RecoveredRow(RecoveredOperation.Delete, SystemSpaces.Schema, Key: SystemSpaces.SchemaKey(row.ReadString())));
        }
        return end;
    }

    /// <summary>What changes the records so that they write nothing to these spaces any more (X4).</summary>
    public static List<RecoveredRow> Without(ReadView view, HashSet<uint> spaces, int maxTupleSize)
    {
        var changes = new List<RecoveredRow>();
        foreach (Guid transaction in FindAll(view))
        {
            if (!Writes(view, transaction).Any(row => spaces.Contains(row.SpaceId)))
                continue;
            IEnumerable<RecoveredRow> left = Writes(view, transaction).Where(row => !spaces.Contains(row.SpaceId));
            byte[] note = ReadNote(view, transaction) ?? [];
            changes.AddRange(End(view, transaction));
            if (left.Any() || note.Length > 0)
                changes.AddRange(Make(transaction, left, note, precedesDefinitions: false, maxTupleSize)
                    .Select(row => row with { Tuple = row.Tuple.ToArray() }));
        }
        return changes;
    }

    private static bool IsNote(string key) => key.EndsWith(NotePart, StringComparison.Ordinal);

    private static RecoveredRow Row(Guid transaction, string part, ReadOnlySpan<byte> bytes, MsgPackWriter row)
    {
        row.Clear();
        row.WriteArrayHead(2);
        row.WriteString($"{Prefix}{transaction:N}:{part}");
        row.WriteBinary(bytes);
        return new RecoveredRow(RecoveredOperation.Insert, SystemSpaces.Schema, row.WrittenMemory);
    }

    private static IndexCursor Open(ReadView view, string start) =>
        view.OpenCursor(SystemSpaces.Schema, 0, SystemSpaces.SchemaKeys(Prefix + start), descending: false);
}
