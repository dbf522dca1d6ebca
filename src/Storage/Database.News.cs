using Picodata.Core;
using Picodata.Storage.Files;

namespace Picodata.Storage;

/// <summary>
/// Words that go to every instance through the log, as a row of <c>_schema</c>: <c>["pico:news", bytes]</c>. There is one such row, replaced by the next word: who reads the log sees each, in its place
/// between the commits. Global, so that other replicasets get it too.
/// </summary>
public sealed partial class Database
{
    /// <summary>Tells all instances that have this log or its global rows. Returns the number to wait for.</summary>
    public long Announce(ReadOnlySpan<byte> news)
    {
        var row = new MsgPackWriter(news.Length + 16);
        row.WriteArrayHead(2);
        row.WriteString(KeyFamily.News.Text);
        row.WriteBinary(news);
        lock (Engine.Gate)
            return Engine.CommitRow(SystemSpaces.Schema, row.WrittenSpan);
    }

    /// <summary>
    /// Completes when the commit can be taken back no more, whoever is primary by then. Not for answers to clients: these wait for <see cref="WaitDurableAsync"/>, and with it for the right to answer.
    /// </summary>
    public ValueTask WaitCommittedAsync(long number, CancellationToken cancel) => pipeline.WaitDurableAsync(number, cancel);

    /// <summary>Who gets what others have announced, with the number to wait for (<see cref="WaitCommittedAsync"/>). Called under the engine's gate: it only takes note.</summary>
    public void ListenToNews(Action<byte[], long> listener)
    {
        lock (Engine.Gate)
            Engine.NewsListener = listener;
    }
}
