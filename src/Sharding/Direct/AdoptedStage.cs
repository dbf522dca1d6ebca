using Picodata.Storage;
using Picodata.Storage.Files;

namespace Picodata.Sharding;

/// <summary>What a direct block had done at a savepoint, or when it was adopted.</summary>
/// <param name="Writes">Its writes and row locks; 0 when nothing depends on it.</param>
/// <param name="Locks">As <see cref="RemoteLocking.WriteHomeLocks"/> gives them.</param>
public readonly record struct AdoptedStage(int Writes, byte[] Locks)
{
    /// <summary>The answer of <see cref="BranchCall.Adopt"/>. With one stage it has the form of 0.2.0.</summary>
    internal static BranchReply Encode(IReadOnlyList<AdoptedStage> stages)
    {
        var writer = new MsgPackWriter();
        foreach (AdoptedStage earlier in stages.SkipLast(1))
        {
            writer.WriteInt64(earlier.Writes);
            writer.WriteBinary(earlier.Locks);
        }

        writer.WriteRaw(stages[^1].Locks);
        return new BranchReply(stages[^1].Writes, 0, 0, writer.WrittenMemory);
    }

    internal static List<AdoptedStage> Decode(BranchReply reply, int savepoints)
    {
        var reader = new MsgPackReader(reply.Bytes.Span);
        var stages = new List<AdoptedStage>();
        while (stages.Count < savepoints)
        {
            stages.Add(new AdoptedStage((int)reader.ReadInt64(), reader.ReadBinary().ToArray()));
        }

        stages.Add(new AdoptedStage((int)reply.First, reply.Bytes[reader.Position..].ToArray()));
        return stages;
    }
}
