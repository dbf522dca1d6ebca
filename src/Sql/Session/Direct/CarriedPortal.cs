using Picodata.Storage.Files;

namespace Picodata.Sql;

/// <summary>A portal of a direct block between two rounds (docs/internals/direct.md). Its statement has ended.</summary>
/// <param name="Savepoints">The number of the block's savepoints before it.</param>
/// <param name="Tag">As <see cref="Portal.Tag"/>.</param>
/// <param name="Affected">As <see cref="Portal.Affected"/>.</param>
/// <param name="IsDone">The client has got its CommandComplete.</param>
public sealed record CarriedPortal(string Name, int Savepoints, string Tag, long Affected, bool IsDone)
{
    /// <summary>Null for a statement without a result.</summary>
    public IReadOnlyList<CarriedColumn>? Columns { get; init; }

    /// <summary>Those of its Bind message.</summary>
    public IReadOnlyList<short> Formats { get; init; } = [];

    /// <summary>The number of rows that the client has not fetched.</summary>
    public int RowCount { get; init; }

    /// <summary>These rows, as a <see cref="Fragment"/> has them. Empty in a request to another instance, and in its reply.</summary>
    public ReadOnlyMemory<byte> Rows { get; init; }

    /// <summary>True when it has rows, and these have stayed at the client's instance.</summary>
    public bool LacksRows => RowCount > 0 && Rows.IsEmpty;

    /// <summary>Reads what <see cref="ToBytes"/> has written, and keeps nothing of these bytes.</summary>
    public static CarriedPortal Read(ReadOnlySpan<byte> bytes)
    {
        var reader = new MsgPackReader(bytes);
        var portal = new CarriedPortal(
            reader.ReadString(), (int)reader.ReadInt64(), reader.ReadString(), reader.ReadInt64(), reader.ReadBoolean());
        CarriedColumn[]? columns = reader.TryReadNil() ? null : DirectValues.ReadList(ref reader, static (ref from) => new CarriedColumn(
            from.ReadString(), from.ReadUInt32(), (int)from.ReadInt64(), from.ReadUInt32(), (short)from.ReadInt64(), from.ReadBoolean()));
        short[] formats = DirectValues.ReadList(ref reader, static (ref from) => (short)from.ReadInt64());
        int count = (int)reader.ReadInt64();
        return portal with { Columns = columns, Formats = formats, RowCount = count, Rows = reader.ReadBinary().ToArray() };
    }

    /// <summary>Its fields as MessagePack values.</summary>
    public byte[] ToBytes()
    {
        var writer = new MsgPackWriter();
        writer.WriteString(Name);
        writer.WriteInt64(Savepoints);
        writer.WriteString(Tag);
        writer.WriteInt64(Affected);
        writer.WriteBoolean(IsDone);
        writer.WriteInt64OrNil(Columns?.Count);
        foreach (CarriedColumn column in Columns ?? [])
        {
            writer.WriteString(column.Name);
            writer.WriteUInt64(column.TypeOid);
            writer.WriteInt64(column.TypeModifier);
            writer.WriteUInt64(column.TableOid);
            writer.WriteInt64(column.Number);
            writer.WriteBoolean(column.IsOutdated);
        }

        writer.WriteList(Formats, static (to, format) => to.WriteInt64(format));
        writer.WriteInt64(RowCount);
        writer.WriteBinary(Rows.Span);
        return writer.ToArray();
    }
}

/// <summary>A <see cref="ResultColumn"/> that does not depend on one instance's catalog.</summary>
public readonly record struct CarriedColumn(string Name, uint TypeOid, int TypeModifier, uint TableOid, short Number, bool IsOutdated);
