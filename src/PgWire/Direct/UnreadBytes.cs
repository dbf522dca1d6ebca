using System.Buffers;

namespace Picodata.PgWire;

/// <summary>
/// What a relay has sent to a session since it last saw it at rest. If the session ends without reading any of it, the next session
/// gets it (docs/internals/direct.md). Used by one thread at a time.
/// </summary>
internal sealed class UnreadBytes
{
    /// <summary>These bytes count in no session's memory.</summary>
    private const int MostBytes = 16 * 1024;

    private readonly ArrayBufferWriter<byte> kept = new();

    /// <summary>The rest that they have ended. Null when they are not all kept.</summary>
    public SessionRest? Since { get; private set; }

    /// <summary>What went in front of them; null for nothing.</summary>
    public SessionNews? News { get; private set; }

    public byte[] ToArray() => kept.WrittenSpan.ToArray();

    /// <summary>Call this when a rest ends.</summary>
    public void Begin(SessionRest rest, SessionNews? news)
    {
        kept.ResetWrittenCount();
        (Since, News) = rest.MayResume ? (rest, news) : (null, null);
    }

    public void Add(ReadOnlySpan<byte> bytes)
    {
        Since = kept.WrittenCount + bytes.Length <= MostBytes ? Since : null;
        kept.Write(Since is null ? default : bytes);
    }
}
