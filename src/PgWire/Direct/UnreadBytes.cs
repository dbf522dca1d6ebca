using System.Buffers;

namespace Picodata.PgWire;

/// <summary>
/// What a relay has sent to a session since its last rest. If the session ends without reading any of it, the next session gets it
/// (docs/internals/direct.md). Used by one thread at a time.
/// </summary>
internal sealed class UnreadBytes
{
    /// <summary>These bytes count in no session's memory.</summary>
    private const int MostBytes = 16 * 1024;

    private readonly ArrayBufferWriter<byte> kept = new();

    /// <summary>True while all bytes since the rest are kept.</summary>
    public bool AreKept { get; private set; }

    /// <summary>What went in front of them; null for nothing.</summary>
    public SessionNews? News { get; private set; }

    public byte[] ToArray() => kept.WrittenSpan.ToArray();

    /// <summary>Call this when a rest ends.</summary>
    public void Begin(SessionRest rest, SessionNews? news)
    {
        kept.ResetWrittenCount();
        (AreKept, News) = (rest.MayResume, rest.MayResume ? news : null);
    }

    public void Add(ReadOnlySpan<byte> bytes)
    {
        AreKept &= kept.WrittenCount + bytes.Length <= MostBytes;
        kept.Write(AreKept ? bytes : default);
    }
}
