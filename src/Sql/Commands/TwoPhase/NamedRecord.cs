using System.Text;
using Picodata.Sql.SystemViews;
using Picodata.Storage;
using Picodata.Storage.Files;

namespace Picodata.Sql.Commands;

/// <summary>
/// What is stored of a prepared transaction: rows of the home's <c>_schema</c>, written by one commit and deleted by the one that ends it.
///
/// <c>["pico:xact:NAME", xid, time, owner, database, serializable]</c>; then, cut into rows <c>["pico:xact_SECTION:NAME IN HEX:PART", bytes]</c>, the sections
/// <c>writes</c> (<see cref="KeptWrite"/>), <c>locks</c> (<see cref="Transaction.TakeLocks"/>) and <c>advisory</c> (<c>[number, is a pair, is shared]</c>).
/// Nothing in it names a replicaset, so it holds in a cluster of any shape that is begun with a backup.
/// </summary>
/// <param name="PreparedAt">Microseconds since 2000.</param>
/// <param name="Owner">Id of the user.</param>
/// <param name="Database">Its oid.</param>
internal sealed record NamedRecord(string Name, uint Xid, long PreparedAt, uint Owner, uint Database, bool IsSerializable)
{
    public const string Writes = "writes", Locks = "locks", Advisory = "advisory";

    private static readonly string Prefix = KeyFamily.NamedTransaction.Text;

    /// <summary>A part is never longer, and never more than half of the largest tuple.</summary>
    private const int MostBytes = 256 << 10;

    private byte[] Key => SystemSpaces.SchemaKey(Prefix + Name);

    /// <summary>All that the open statement sees, by name.</summary>
    public static List<NamedRecord> All(Transaction transaction)
    {
        var found = new List<NamedRecord>();
        using IndexCursor rows = Open(transaction, Prefix);
        while (rows.MoveNext())
        {
            var row = new MsgPackReader(rows.Current);
            row.ReadArrayHead();
            found.Add(new NamedRecord(row.ReadString()[Prefix.Length..], row.ReadUInt32(), row.ReadInt64(), row.ReadUInt32(), row.ReadUInt32(), row.ReadBoolean()));
        }

        return found;
    }

    public ReadOnlyMemory<byte> HeadRow() => new RowBuilder(6).Text(Prefix + Name).Number(Xid).Number(PreparedAt).Number(Owner).Number(Database).Bool(IsSerializable).Row();

    public List<ReadOnlyMemory<byte>> RowsOf(string section, ReadOnlySpan<byte> bytes, int maxTupleSize)
    {
        var rows = new List<ReadOnlyMemory<byte>>();
        while (!bytes.IsEmpty)
        {
            int length = Math.Min(bytes.Length, Math.Min(MostBytes, maxTupleSize / 2));
            var row = new MsgPackWriter(length + 512);
            row.WriteArrayHead(2);
            row.WriteString($"{PrefixOf(section)}{rows.Count:D8}");
            row.WriteBinary(bytes[..length]);
            rows.Add(row.WrittenMemory);
            bytes = bytes[length..];
        }

        return rows;
    }

    /// <summary>The bytes of a section, in one piece.</summary>
    public ReadOnlyMemory<byte> Read(Transaction transaction, string section)
    {
        var bytes = new MsgPackWriter();
        using IndexCursor rows = Open(transaction, PrefixOf(section));
        while (rows.MoveNext())
        {
            var row = new MsgPackReader(rows.Current);
            row.ReadArrayHead();
            row.Skip();
            bytes.WriteRaw(row.ReadBinary());
        }

        return bytes.WrittenMemory;
    }

    public static void WriteAdvisory(MsgPackWriter target, AdvisoryLocks locks, int processId)
    {
        foreach ((AdvisoryLocks.AdvisoryKey key, bool isShared) in locks.OfTransaction(processId))
        {
            target.WriteArrayHead(3);
            target.WriteInt64(key.Number);
            target.WriteBoolean(key.IsPair);
            target.WriteBoolean(isShared);
        }
    }

    /// <summary>Gives the advisory locks of the section to a holder.</summary>
    public void TakeAdvisory(ReadOnlySpan<byte> section, AdvisoryLocks locks, int holderId)
    {
        var reader = new MsgPackReader(section);
        while (!reader.AtEnd)
        {
            reader.ReadArrayHead();
            locks.Give(new AdvisoryLocks.AdvisoryKey(reader.ReadInt64(), reader.ReadBoolean(), Database), holderId, reader.ReadBoolean());
        }
    }

    public bool IsIn(Transaction transaction) => transaction.TryGet(SystemSpaces.Schema, 0, Key, out _);

    /// <summary>Deletes all rows, within the open statement.</summary>
    public void Delete(Transaction transaction)
    {
        SystemWriter.Check(transaction.Delete(SystemSpaces.Schema, Key));
        foreach (string section in (string[])[Writes, Locks, Advisory])
        {
            using IndexCursor rows = Open(transaction, PrefixOf(section));
            while (rows.MoveNext())
            {
                var row = new MsgPackReader(rows.Current);
                row.ReadArrayHead();
                SystemWriter.Check(transaction.Delete(SystemSpaces.Schema, SystemSpaces.SchemaKey(row.ReadString())));
            }
        }
    }

    private string PrefixOf(string section) => $"{KeyFamily.NamedTransactionPart.Text}{section}:{Convert.ToHexString(Encoding.UTF8.GetBytes(Name))}:";

    private static IndexCursor Open(Transaction transaction, string prefix) =>
        transaction.OpenCursor(SystemSpaces.Schema, 0, SystemSpaces.SchemaKeys(prefix), descending: false);
}
