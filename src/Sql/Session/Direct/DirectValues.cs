using Picodata.Storage.Files;

namespace Picodata.Sql;

/// <summary>The MessagePack form of what the requests and replies of direct rounds carry, and of what a session is told of them.</summary>
public static class DirectValues
{
    public delegate T ItemReader<T>(ref MsgPackReader reader);

    public static T[] ReadList<T>(ref MsgPackReader reader, ItemReader<T> read)
    {
        T[] items = reader.ReadInt64() is > 0 and var count ? new T[count] : [];
        for (int i = 0; i < items.Length; i++)
        {
            items[i] = read(ref reader);
        }

        return items;
    }

    /// <summary>Appends the number of items, and then the values of each.</summary>
    public static void WriteList<T>(this MsgPackWriter writer, IReadOnlyList<T> items, Action<MsgPackWriter, T> write)
    {
        writer.WriteInt64(items.Count);
        for (int i = 0; i < items.Count; i++)
        {
            write(writer, items[i]);
        }
    }

    /// <summary>Returns what <see cref="Unpack"/> reads.</summary>
    public static byte[] Pack(IReadOnlyList<(uint SequenceOid, long Value)> taken, IReadOnlyList<DrawnValue> pending, BlockState? block)
    {
        var writer = new MsgPackWriter();
        writer.WriteTaken(taken);
        writer.WriteDrawn(pending);
        writer.WriteBlock(block);
        writer.WriteString(block?.LastText ?? "");
        return writer.ToArray();
    }

    public static ((uint SequenceOid, long Value)[] Taken, DrawnValue[] Pending, BlockState? Block) Unpack(ReadOnlySpan<byte> bytes)
    {
        var reader = new MsgPackReader(bytes);
        return (ReadTaken(ref reader), ReadDrawn(ref reader),
            ReadBlock(ref reader) is { } block ? block with { LastText = reader.ReadString() } : null);
    }

    public static (uint SequenceOid, long Value)[] ReadTaken(ref MsgPackReader reader) =>
        ReadList(ref reader, static (ref from) => (from.ReadUInt32(), from.ReadInt64()));

    public static void WriteTaken(this MsgPackWriter writer, IReadOnlyList<(uint SequenceOid, long Value)> values) =>
        writer.WriteList(values, static (to, taken) =>
        {
            to.WriteUInt64(taken.SequenceOid);
            to.WriteInt64(taken.Value);
        });

    public static DrawnValue[] ReadDrawn(ref MsgPackReader reader) =>
        ReadList(ref reader, static (ref from) =>
            new DrawnValue(from.ReadUInt32(), from.ReadInt64(), from.ReadInt64(), from.ReadInt64(), (int)from.ReadInt64()));

    public static void WriteDrawn(this MsgPackWriter writer, IReadOnlyList<DrawnValue> values) =>
        writer.WriteList(values, static (to, drawn) =>
        {
            to.WriteUInt64(drawn.SequenceOid);
            to.WriteInt64(drawn.Value);
            to.WriteInt64(drawn.LeaseVersion);
            to.WriteInt64(drawn.RangeVersion);
            to.WriteInt64(drawn.Count);
        });

    public static Notification[] ReadNotifications(ref MsgPackReader reader) =>
        ReadList(ref reader, static (ref from) => new Notification((int)from.ReadInt64(), from.ReadString(), from.ReadString()));

    public static void WriteNotifications(this MsgPackWriter writer, IReadOnlyList<Notification> all) =>
        writer.WriteList(all, static (to, sent) =>
        {
            to.WriteInt64(sent.ProcessId);
            to.WriteString(sent.Channel);
            to.WriteString(sent.Payload);
        });

    public static BlockState? ReadBlock(ref MsgPackReader reader) => reader.TryReadNil()
        ? null
        : new BlockState(new Guid(reader.ReadBinary()), new DateTimeOffset(reader.ReadInt64(), TimeSpan.Zero), reader.ReadBoolean())
        {
            Settings = ReadList(ref reader, static (ref from) =>
                new BlockSetting(from.ReadString(), from.ReadString(), from.ReadBoolean())),
            Parts = ReadParts(ref reader),
            Savepoints = ReadList(ref reader, static (ref from) =>
                new BlockSavepoint(from.ReadString(), (int)from.ReadInt64(), ReadParts(ref from), (int)from.ReadInt64())),
            Portals = ReadList(ref reader, static (ref from) => CarriedPortal.Read(from.ReadBinary())),
            Notifications = ReadNotifications(ref reader),
            IsFailed = reader.ReadBoolean(),
            Isolation = reader.ReadString() is [_, ..] isolation ? isolation : null,
            Snapshot = reader.TryReadNil() ? null : new BlockSnapshot(reader.ReadString(), reader.ReadInt64()),
        };

    /// <param name="block">One that a rented session has begun, so it says whether it is read-only.</param>
    public static void WriteBlock(this MsgPackWriter writer, BlockState? block)
    {
        if (block is null)
        {
            writer.WriteNil();
            return;
        }

        writer.WriteBinary(block.Id.ToByteArray());
        writer.WriteInt64(block.StartedAt.UtcTicks);
        writer.WriteBoolean(block.IsReadOnly!.Value);
        writer.WriteList(block.Settings, static (to, setting) =>
        {
            to.WriteString(setting.Name);
            to.WriteString(setting.Value);
            to.WriteBoolean(setting.IsLocal);
        });
        writer.WriteParts(block.Parts);
        writer.WriteList(block.Savepoints, static (to, savepoint) =>
        {
            to.WriteString(savepoint.Name);
            to.WriteInt64(savepoint.Settings);
            to.WriteParts(savepoint.Parts);
            to.WriteInt64(savepoint.Notifications);
        });
        writer.WriteList(block.Portals, static (to, portal) => to.WriteBinary(portal.ToBytes()));
        writer.WriteNotifications(block.Notifications);
        writer.WriteBoolean(block.IsFailed);
        writer.WriteString(block.Isolation ?? "");
        if (block.Snapshot is not { } snapshot)
        {
            writer.WriteNil();
            return;
        }

        writer.WriteString(snapshot.Keeper);
        writer.WriteInt64(snapshot.Cut);
    }

    private static BlockPart[] ReadParts(ref MsgPackReader reader) =>
        ReadList(ref reader, static (ref from) => new BlockPart(from.ReadString(), (int)from.ReadInt64(), from.ReadBoolean()));

    private static void WriteParts(this MsgPackWriter writer, BlockPart[] parts) =>
        writer.WriteList(parts, static (to, part) =>
        {
            to.WriteString(part.Owner);
            to.WriteInt64(part.Statements);
            to.WriteBoolean(part.HasWritten);
        });
}
