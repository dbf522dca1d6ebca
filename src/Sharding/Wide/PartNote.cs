using Picodata.Storage;
using Picodata.Storage.Files;

namespace Picodata.Sharding;

/// <summary>
/// The note of a wide block's prepared record. It is MessagePack values: the decider, the space and the bucket of each write,
/// and since version 0.3.0 an array of the places and the part's row locks as a binary.
/// </summary>
/// <param name="Buckets">Null when the part may write anywhere.</param>
/// <param name="Places">All replicasets that have a part, except the decider. Empty while a member runs an older version.</param>
internal sealed record PartNote(string Decider, HashSet<(uint SpaceId, int Bucket)>? Buckets, IReadOnlyList<string> Places)
{
    /// <summary>Stands for the home as a decider. The records of its branches have no note.</summary>
    public const string Home = "";

    /// <summary>As <see cref="Transaction.TakeLocks"/> reads them. The writes alone would not tell a new primary of all.</summary>
    public byte[] RowLocks { get; init; } = [];

    /// <summary>Another part may have to know what became of this one. Then it leaves a trace.</summary>
    public bool HasSiblings => Places.Count > 1;

    public static PartNote Of(Database database, Guid id) =>
        database.NoteOfPrepared(id) is { } note ? Read(note) : new PartNote(Home, null, []);

    public static PartNote Read(ReadOnlySpan<byte> note)
    {
        var reader = new MsgPackReader(note);
        (string decider, HashSet<(uint, int)> buckets) = (reader.ReadString(), []);
        while (!reader.AtEnd && reader.PeekKind() != MsgPackKind.Array)
        {
            buckets.Add((reader.ReadUInt32(), (int)reader.ReadInt64()));
        }

        return new PartNote(decider, buckets.Count == 0 ? null : buckets, reader.AtEnd ? [] : reader.ReadTexts())
        {
            RowLocks = reader.AtEnd ? [] : reader.ReadBinary().ToArray(),
        };
    }

    public byte[] ToBytes()
    {
        var note = new MsgPackWriter(64);
        note.WriteString(Decider);

        // no bucket would mean all of them, so a part without writes names one of space 0
        foreach ((uint spaceId, int bucket) in Buckets is { Count: 0 } ? [(0, 0)] : Buckets ?? [])
        {
            note.WriteUInt64(spaceId);
            note.WriteInt64(bucket);
        }

        if (Places.Count > 0)
        {
            note.WriteTexts(Places);
            note.WriteBinary(RowLocks);
        }

        return note.ToArray();
    }
}
