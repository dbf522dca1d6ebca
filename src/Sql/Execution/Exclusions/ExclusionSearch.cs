using System.Buffers.Binary;
using Picodata.Core;
using Picodata.Sql.Functions;
using Picodata.Storage;
using Picodata.Storage.Files;

namespace Picodata.Sql.Execution;

/// <summary>
/// Searches the tree of an exclusion constraint for a row that conflicts with one key. The search stays within the key's group, and the
/// next part narrows it further. It takes no locks.
/// </summary>
internal sealed class ExclusionSearch
{
    private readonly ExclusionShape shape;
    private readonly Datum[] key;
    private readonly byte[]? ownKey;
    private readonly ExecutionContext context;
    private readonly MsgPackWriter groupValues = new(32);

    /// <summary>The stored value of the part after the group; empty if there is none.</summary>
    private readonly byte[] next;

    private ExclusionSearch(ExclusionShape shape, ReadOnlySpan<byte> tuple, Datum[] key, byte[]? ownKey, ExecutionContext context)
    {
        (this.shape, this.key, this.ownKey, this.context) = (shape, key, ownKey, context);
        for (int part = 0; part < shape.GroupParts; part++)
        {
            groupValues.WriteRaw(shape.Field(tuple, part));
        }

        next = shape.GroupParts < key.Length ? shape.Field(tuple, shape.GroupParts).ToArray() : [];
    }

    /// <summary>Returns null for a row that cannot conflict.</summary>
    /// <param name="ownKey">The stored primary key of the row's present version, which is no conflict; null for a new row.</param>
    public static ExclusionSearch? For(ExclusionShape shape, ReadOnlySpan<byte> tuple, byte[]? ownKey, ExecutionContext context) =>
        shape.KeyOf(tuple) is { } key ? new ExclusionSearch(shape, tuple, key, ownKey, context) : null;

    public ulong HashOfGroup(LatestRows rows) => rows.HashOfPrefix(groupValues.WrittenSpan, shape.GroupParts);

    /// <summary>Returns a copy of a conflicting row, or null.</summary>
    public byte[]? Find(LatestRows rows) => Find(rows, isOwn: false) ?? Find(rows, isOwn: true);

    private byte[]? Find(LatestRows rows, bool isOwn)
    {
        ReadOnlyMemory<byte> group = shape.GroupParts == 0 ? default : Begin(shape.GroupParts).WrittenMemory;
        if (next.Length == 0)
        {
            return FindIn(rows, isOwn, KeyRange.Prefix(group));
        }

        if (shape.IsRange(shape.GroupParts))
        {
            return FindTouching(rows, isOwn, group);
        }

        MsgPackWriter same = Begin(shape.GroupParts + 1);
        same.WriteRaw(next);
        return FindIn(rows, isOwn, new KeyRange(group, true, same.WrittenMemory, false))
            ?? FindIn(rows, isOwn, new KeyRange(same.WrittenMemory, false, group, true));
    }

    private byte[]? FindIn(LatestRows rows, bool isOwn, in KeyRange range)
    {
        using IndexCursor cursor = isOwn ? rows.Own(range) : rows.Committed(range);
        while (cursor.MoveNext())
        {
            if (Conflicts(rows, isOwn, cursor.Current))
            {
                return cursor.Current.ToArray();
            }
        }

        return null;
    }

    /// <summary>Visits one span of terms at each level that the group has (<see cref="RangeTerms"/>), and skips the rest.</summary>
    private byte[]? FindTouching(LatestRows rows, bool isOwn, ReadOnlyMemory<byte> group)
    {
        (ulong first, ulong last) = RangeKey.EndsOf(key[shape.GroupParts]);
        for (int? level = 0; level is <= RangeTerms.HighestLevel and var start;)
        {
            MsgPackWriter from = Begin(shape.GroupParts + 1);
            from.WriteBinary(RangeTerms.Term(start, RangeTerms.EarliestStart(start, first)));
            var range = new KeyRange(from.WrittenMemory, true, group, true);
            using IndexCursor cursor = isOwn ? rows.Own(range) : rows.Committed(range);
            for (level = null; level is null && cursor.MoveNext();)
            {
                ReadOnlySpan<byte> term = new MsgPackReader(shape.Field(cursor.Current, shape.GroupParts)).ReadBinary();
                ulong point = BinaryPrimitives.ReadUInt64BigEndian(term[1..]);
                level = point < RangeTerms.EarliestStart(term[0], first) ? term[0] : point > last ? term[0] + 1 : null;
                if (level is null && Conflicts(rows, isOwn, cursor.Current))
                {
                    return cursor.Current.ToArray();
                }
            }
        }

        return null;
    }

    private bool Conflicts(LatestRows rows, bool isOwn, ReadOnlySpan<byte> tuple)
    {
        context.CheckCancelled();
        return (isOwn || !rows.IsReplaced(tuple)) && shape.KeyOf(tuple) is { } other && shape.Conflict(key, other, context.Evaluation)
            && (ownKey is null || !shape.PrimaryKeyOf(tuple).AsSpan().SequenceEqual(ownKey));
    }

    /// <summary>Starts a key of the tree with the values of the group.</summary>
    private MsgPackWriter Begin(int parts)
    {
        var bound = new MsgPackWriter(groupValues.WrittenSpan.Length + 16);
        bound.WriteArrayHead(parts);
        bound.WriteRaw(groupValues.WrittenSpan);
        return bound;
    }
}
