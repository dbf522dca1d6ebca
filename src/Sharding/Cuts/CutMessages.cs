using Picodata.Storage;
using Picodata.Storage.Files;

namespace Picodata.Sharding;

/// <summary>The views that are not those of a cut. Cuts have positive numbers.</summary>
public static class NoCut
{
    /// <summary>The view of a statement that reads at one place.</summary>
    public const long Alone = 0;

    /// <summary>A view as release 0.2.0 opens it (<see cref="UpgradeGate"/>).</summary>
    public const long Gated = -1;

    /// <summary>The view that a transaction has exported under a positive number.</summary>
    public static long Exported(long number) => Gated - number;
}

/// <summary>A place's answer to HOLD.</summary>
/// <param name="Decided">Its acknowledged decisions that some part may not have applied.</param>
/// <param name="Parts">Its prepared parts. The name of the home is <see cref="PartNote.Home"/>.</param>
public sealed record HoldAnswer(IReadOnlyList<Guid> Decided, IReadOnlyList<(Guid Id, string Decider)> Parts)
{
    internal static HoldAnswer Decode(ReadOnlySpan<byte> bytes)
    {
        var reader = new MsgPackReader(bytes);
        return new HoldAnswer(reader.ReadIds(), reader.ReadList((ref from) => (new Guid(from.ReadBinary()), from.ReadString())));
    }

    internal ReadOnlyMemory<byte> Encode()
    {
        var writer = new MsgPackWriter(64);
        writer.WriteIds(Decided);
        writer.WriteList(Parts, part =>
        {
            writer.WriteBinary(part.Id.ToByteArray());
            writer.WriteString(part.Decider);
        });
        return writer.WrittenMemory;
    }
}

/// <summary>What OPEN tells a place.</summary>
/// <param name="HomeLsn">For images: the position of the home's view. The place's global rows must not be newer.</param>
/// <param name="Decided">The place's parts that are decided.</param>
/// <param name="Unheard">The place's parts whose deciders are not in the cut.</param>
public sealed record OpenOrder(ViewUses Uses, long? HomeLsn, IReadOnlyList<Guid> Decided, IReadOnlyList<Guid> Unheard)
{
    internal static OpenOrder Decode(ReadOnlySpan<byte> bytes)
    {
        var reader = new MsgPackReader(bytes);
        var uses = (ViewUses)reader.ReadInt64();
        return new OpenOrder(uses, reader.TryReadNil() ? null : reader.ReadInt64(), reader.ReadIds(), reader.ReadIds());
    }

    internal void Write(MsgPackWriter writer)
    {
        writer.WriteInt64((long)Uses);
        writer.WriteInt64OrNil(HomeLsn);
        writer.WriteIds(Decided);
        writer.WriteIds(Unheard);
    }
}

/// <summary>A place's answer to OPEN.</summary>
/// <param name="IsOpen">False when its hold had ended. Then the whole cut is void.</param>
/// <param name="HasDelayed">A commit has waited for the hold.</param>
/// <param name="HasClosed">Some buckets cannot be read in its view.</param>
public readonly record struct OpenAnswer(bool IsOpen, bool HasDelayed, bool HasClosed);
