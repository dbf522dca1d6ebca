using Picodata.Storage;
using Picodata.Storage.Files;

namespace Picodata.Sharding;

/// <summary>
/// The part of a wide block that waits for its decider. Its state changes in the turn of direct commits.
///
/// The note of its record is MessagePack values: the decider, then the space and the bucket of each write. Without these it may write anywhere.
/// </summary>
/// <param name="Holder">Has its locks.</param>
/// <param name="Block">Null when it was prepared in an earlier reign.</param>
/// <param name="PreparedAt">A timestamp.</param>
internal sealed record PreparedPart(Guid Id, string Decider, PreparedBuckets.Entry Buckets, Transaction Holder, DirectBlock? Block, long PreparedAt)
{
    /// <summary>False when no permit stands for it any more. The home may change its tables then, so it must not stay open.</summary>
    public bool IsAlive => Block?.IsAlive == true;

    /// <summary>Not null while its commit is on the way to the in-sync set.</summary>
    public Task? Applying { get; set; }

    /// <summary>The log has told that its decider is away.</summary>
    public bool IsReported { get; set; }

    public static byte[] NoteOf(string decider, HashSet<(uint SpaceId, int Bucket)>? buckets)
    {
        var note = new MsgPackWriter(64);
        note.WriteString(decider);
        foreach ((uint spaceId, int bucket) in buckets ?? [])
        {
            note.WriteUInt64(spaceId);
            note.WriteInt64(bucket);
        }

        return note.ToArray();
    }

    public static (string Decider, HashSet<(uint SpaceId, int Bucket)>? Buckets) ReadNote(ReadOnlySpan<byte> note)
    {
        var reader = new MsgPackReader(note);
        (string decider, HashSet<(uint, int)> buckets) = (reader.ReadString(), []);
        while (!reader.AtEnd)
        {
            buckets.Add((reader.ReadUInt32(), (int)reader.ReadInt64()));
        }

        return (decider, buckets.Count == 0 ? null : buckets);
    }

    /// <summary>In the turn.</summary>
    /// <param name="keepsBlock">Its block is open again, with its writes and locks.</param>
    public void Leave(bool keepsBlock)
    {
        if (!keepsBlock)
        {
            Block?.GiveUp();
        }

        ((IDisposable?)Block ?? Holder).Dispose();
    }
}
