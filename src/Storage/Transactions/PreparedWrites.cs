using Picodata.Storage.Files;
using Picodata.Storage.Log;

namespace Picodata.Storage;

/// <summary>
/// Converts between the writes of a <see cref="PreparedRecord"/> and its parts (X1). Both directions hold about one part at a time, because
/// no memory budget counts a copy of the whole transaction. Each item of a result is valid until the next one is taken.
/// </summary>
internal static class PreparedWrites
{
    /// <summary>
    /// Passes the writes on. Throws 54000 if the commit that applies them might exceed the limit, because that commit must not fail.
    /// </summary>
    public static IEnumerable<RecoveredRow> Within(long limit, IEnumerable<RecoveredRow> writes)
    {
        // The same commit deletes the record's parts.
        long left = limit - (limit / 256);
        foreach (RecoveredRow write in writes)
        {
            left -= write.Tuple.Length + write.Key.Length + StreamedCommit.RowOverhead;
            yield return left >= 0 ? write : throw StreamedCommit.TooLarge(limit, $"about {limit >> 20} MB or more");
        }
    }

    /// <param name="length">The length of all parts but the last. A write may span several.</param>
    public static IEnumerable<ReadOnlyMemory<byte>> Encode(IEnumerable<RecoveredRow> writes, int length)
    {
        var pending = new MsgPackWriter();
        foreach (RecoveredRow write in writes)
        {
            bool isDelete = write.Operation == RecoveredOperation.Delete;
            pending.WriteUInt64(write.SpaceId);
            pending.WriteBoolean(isDelete);
            pending.WriteRaw(isDelete ? write.Key.Span : write.Tuple.Span);
            int taken = 0;
            for (; pending.Length - taken >= length; taken += length)
            {
                yield return pending.WrittenMemory.Slice(taken, length);
            }

            RemoveFront(pending, taken);
        }

        if (pending.Length > 0)
        {
            yield return pending.WrittenMemory;
        }
    }

    /// <param name="appendPart">Appends the next part. Returns false when there is none.</param>
    public static IEnumerable<RecoveredRow> Decode(Func<MsgPackWriter, bool> appendPart)
    {
        var pending = new MsgPackWriter();
        while (appendPart(pending))
        {
            int taken = 0;
            while (TryRead(pending.WrittenMemory, ref taken, out RecoveredRow write))
            {
                yield return write;
            }

            RemoveFront(pending, taken);
        }

        if (pending.Length > 0)
        {
            throw new InvalidDataException("the record of a prepared transaction ends in the middle of a write");
        }
    }

    private static bool TryRead(ReadOnlyMemory<byte> bytes, ref int position, out RecoveredRow write)
    {
        var reader = new MsgPackReader(bytes.Span, position);
        if (!reader.TryReadUInt32(out uint space) || !reader.TryReadBoolean(out bool isDelete)
            || !reader.TryReadRaw(out ReadOnlySpan<byte> raw))
        {
            write = default;
            return false;
        }

        position = reader.Position;
        ReadOnlyMemory<byte> row = bytes[(position - raw.Length)..position];
        write = isDelete ? new(RecoveredOperation.Delete, space, Key: row) : new(RecoveredOperation.Replace, space, row);
        return true;
    }

    private static void RemoveFront(MsgPackWriter bytes, int count)
    {
        if (count > 0)
        {
            int rest = bytes.Length - count;
            bytes.WrittenSpan[count..].CopyTo(bytes.Written(0, rest));
            bytes.Truncate(rest);
        }
    }
}
