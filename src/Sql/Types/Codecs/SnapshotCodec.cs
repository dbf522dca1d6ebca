using System.Buffers;
using System.Buffers.Binary;
using System.Globalization;
using Picodata.Core;

namespace Picodata.Sql.Types;

/// <summary>xid8: the id of a transaction, with 64 bits.</summary>
internal sealed class FullXidCodec() : PositionCodec(SqlType.Xid8)
{
    public static Datum Of(ulong id) => Datum.Custom(new PositionValue(SqlType.Xid8, id));

    public override Datum ParseText(string text, TypeContext context) =>
        ulong.TryParse(text, NumberStyles.Integer, CultureInfo.InvariantCulture, out ulong id) ? Of(id) : throw InvalidSyntax(text);

    public override string ToText(in Datum value, TypeContext context) =>
        value.As<PositionValue>().Number.ToString(CultureInfo.InvariantCulture);
}

/// <summary>Says which transactions had ended at one moment.</summary>
/// <param name="oldest">All lower ids had ended.</param>
/// <param name="next">No id from here on had ended.</param>
/// <param name="running">The ids between the two that had not ended, in ascending order.</param>
internal sealed class SnapshotValue(SqlType type, ulong oldest, ulong next, ulong[] running) : CustomValue
{
    public override SqlType Type => type;

    public ulong Oldest => oldest;

    public ulong Next => next;

    public IReadOnlyList<ulong> Running => running;

    public override long Size => 80 + (8L * running.Length);

    /// <summary>The same snapshot as pg_snapshot or as txid_snapshot.</summary>
    public SnapshotValue As(SqlType other) => new(other, oldest, next, running);

    public bool Shows(ulong id) => id < oldest || (id < next && Array.BinarySearch(running, id) < 0);

    public override int CompareTo(CustomValue other) => string.CompareOrdinal(ToString(), other.ToString());

    public override int Hash() => HashCode.Combine(oldest, next);

    public override string ToString() => string.Create(CultureInfo.InvariantCulture, $"{oldest}:{next}:{string.Join(',', running)}");
}

/// <summary>
/// pg_snapshot and txid_snapshot. Text: <c>10:20:10,14</c>. Binary: the number of running ids, then all ids in that order.
/// </summary>
internal sealed class SnapshotCodec(SqlType type) : CustomCodec(type)
{
    internal override bool IsOrdered => false;

    public override Datum ParseText(string text, TypeContext context) => text.Split(':') is [var oldest, var next, var running]
        && Make([.. (running.Length == 0 ? [] : running.Split(',')).Prepend(next).Prepend(oldest)
            .Select(id => ulong.TryParse(id, NumberStyles.None, CultureInfo.InvariantCulture, out ulong number) ? number : 0)]) is { } value
        ? value
        : throw InvalidSyntax(text);

    public override string ToText(in Datum value, TypeContext context) => value.As<SnapshotValue>().ToString();

    public override Datum ParseBinary(ReadOnlySpan<byte> bytes, TypeContext context)
    {
        long count = bytes.Length < sizeof(int) ? -1 : BinaryPrimitives.ReadUInt32BigEndian(bytes);
        ulong[] ids = new ulong[count >= 0 && bytes.Length == sizeof(int) + ((count + 2) * sizeof(ulong)) ? count + 2 : 0];
        for (int i = 0; i < ids.Length; i++)
        {
            ids[i] = BinaryPrimitives.ReadUInt64BigEndian(bytes[(sizeof(int) + (i * sizeof(ulong)))..]);
        }

        return Make(ids) ?? throw new DbException(SqlStates.InvalidBinaryRepresentation, $"invalid external {Type.Name} data");
    }

    public override void WriteBinary(in Datum value, IBufferWriter<byte> output, TypeContext context)
    {
        SnapshotValue snapshot = value.As<SnapshotValue>();
        BinaryPrimitives.WriteInt32BigEndian(output.GetSpan(sizeof(int)), snapshot.Running.Count);
        output.Advance(sizeof(int));
        foreach (ulong id in snapshot.Running.Prepend(snapshot.Next).Prepend(snapshot.Oldest))
        {
            BinaryPrimitives.WriteUInt64BigEndian(output.GetSpan(sizeof(ulong)), id);
            output.Advance(sizeof(ulong));
        }
    }

    /// <summary>Null unless the running ids are in order, and between the first two.</summary>
    private Datum? Make(ulong[] ids) => ids is [> 0 and var oldest, var next, .. var running] && oldest <= next
        && running.Zip(running.Prepend(oldest)).All(pair => pair.First >= pair.Second && pair.First < next)
        ? Datum.Custom(new SnapshotValue(Type, oldest, next, [.. running.Distinct()]))
        : null;
}
