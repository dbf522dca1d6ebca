using Picodata.Sql;
using Picodata.Storage;
using Picodata.Storage.Files;

namespace Picodata.Sharding;

/// <summary>
/// Locks in the frames of <see cref="BranchWire"/>. A request is space, index, hash, mode and whether it is tentative.
/// A conflict is a request and then tickets.
/// </summary>
internal static class LockWire
{
    public static void Write(MsgPackWriter writer, RowLockRequest request)
    {
        writer.WriteUInt64(request.SpaceId);
        writer.WriteUInt64(request.IndexId);
        writer.WriteUInt64(request.Hash);
        writer.WriteInt64((long)request.Mode);
        writer.WriteBoolean(request.IsTentative);
    }

    public static RowLockRequest ReadRequest(ref MsgPackReader reader) =>
        new(reader.ReadUInt32(), reader.ReadUInt32(), reader.ReadUInt64(), (RowLockMode)reader.ReadInt64())
        {
            IsTentative = reader.ReadBoolean(),
        };

    /// <summary>Reads the mode in front of primary keys, which are arrays. A branch without a ticket sends none.</summary>
    public static RowLockMode ReadMode(ref MsgPackReader reader) =>
        reader.TryReadInt64(out long mode) ? (RowLockMode)mode : RowLockMode.NoKeyUpdate;

    /// <summary>The same for the purpose, which follows the mode.</summary>
    public static LockPurpose ReadPurpose(ref MsgPackReader reader) =>
        reader.TryReadInt64(out long purpose) ? (LockPurpose)purpose : LockPurpose.Found;

    /// <summary>Writes the arbiter, or -1, and a boolean.</summary>
    public static void Write(MsgPackWriter writer, UpsertRule rule)
    {
        writer.WriteInt64((long?)rule.Arbiter ?? -1);
        writer.WriteBoolean(rule.Locks);
    }

    public static UpsertRule ReadRule(ref MsgPackReader reader) =>
        new(reader.ReadInt64() is >= 0 and var arbiter ? (uint)arbiter : null, reader.ReadBoolean());

    public static ReadOnlyMemory<byte> Encode(LockConflict conflict)
    {
        var writer = new MsgPackWriter(64);
        Write(writer, conflict.Request);
        foreach (long ticket in conflict.Holders)
        {
            writer.WriteInt64(ticket);
        }

        return writer.WrittenMemory;
    }

    public static LockConflict Decode(ReadOnlySpan<byte> bytes)
    {
        var reader = new MsgPackReader(bytes);
        return new LockConflict(ReadRequest(ref reader), reader.ReadRest(static (ref from) => from.ReadInt64()));
    }
}
