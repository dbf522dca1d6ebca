using Picodata.Sql.Types;
using Picodata.Storage;

namespace Picodata.Sharding;

/// <summary>
/// The rows that a batch has locked for a change. A write that needs no further lock can only succeed or fail, so nobody waits for its
/// answer. Ask at most once for each row, in their order.
/// </summary>
/// <param name="tuples">The newest versions.</param>
internal sealed class LockedRows(
    Transaction local, uint spaceId, IReadOnlyList<ReadOnlyMemory<byte>> keys, IReadOnlyList<ReadOnlyMemory<byte>> tuples)
{
    private int next;

    /// <summary>The fields of all unique keys, in ascending order.</summary>
    private int[]? keyFields;

    public static bool HasOtherUniqueKeys(Transaction transaction, uint spaceId) =>
        transaction.Schema.Space(spaceId)?.Indexes.Any(index => index.IsUnique && index.Id != 0) == true;

    public bool Contains(uint space, ReadOnlySpan<byte> key)
    {
        for (int i = next; i < keys.Count && space == spaceId; i++)
        {
            if (key.SequenceEqual(keys[i].Span))
            {
                next = i + 1;
                return true;
            }
        }

        return false;
    }

    /// <summary>False if the update changes a unique key, which needs a further lock.</summary>
    public bool CoversUpdate(uint space, ReadOnlySpan<byte> key, ReadOnlySpan<byte> tuple)
    {
        if (!Contains(space, key))
        {
            return false;
        }

        keyFields ??=
        [
            .. local.Schema.Space(spaceId)!.Indexes.Where(index => index.IsUnique).SelectMany(index => index.Parts)
                .Select(part => part.Field).Distinct().Order(),
        ];
        var old = new TupleReader(tuples[next - 1].Span);
        var changed = new TupleReader(tuple);
        foreach (int field in keyFields)
        {
            if (!old.Raw(field).SequenceEqual(changed.Raw(field)))
            {
                return false;
            }
        }

        return true;
    }
}
