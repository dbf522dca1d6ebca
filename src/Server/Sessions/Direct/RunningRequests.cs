using System.Collections.Concurrent;
using Picodata.PgWire;

namespace Picodata.Server;

/// <summary>
/// The unanswered requests of one stream, at their owner. It stops them when the other instance falls silent. That instance is about to
/// tell its clients that the outcome is unknown, and a round must not commit after they have checked it. Thread-safe.
/// </summary>
internal sealed class RunningRequests : IDisposable
{
    /// <summary>Shorter than the silence after which a <see cref="DirectLine"/> gives up. It pings at each look.</summary>
    public static readonly TimeSpan Silence = DirectLine.Look * (DirectLine.SilentLooks * 3 / 4);

    private readonly ConcurrentDictionary<long, DirectRequest> running = new();
    private readonly DirectStatements statements;
    private readonly ITimer watch;
    private readonly TimeProvider time;
    private long heardAt;

    public RunningRequests(DirectStatements statements, TimeProvider time)
    {
        (this.statements, this.time, heardAt) = (statements, time, time.GetTimestamp());
        watch = time.CreateTimer(_ => Look(), null, DirectLine.Look, DirectLine.Look);
    }

    /// <summary>
    /// Call this for each frame that arrives. Returns false after a silence, and the stream must end then: the frame may have been on
    /// its way for so long that its sender has given it up.
    /// </summary>
    public bool NoteFrame()
    {
        long now = time.GetTimestamp();
        return time.GetElapsedTime(Interlocked.Exchange(ref heardAt, now), now) < Silence;
    }

    public void Add(long number, DirectRequest request) => running[number] = request;

    public void Remove(long number) => running.TryRemove(number, out _);

    /// <summary>Null when the request has been answered, or may not stream.</summary>
    public PieceSender? SenderOf(long number) => running.GetValueOrDefault(number)?.Receiver as PieceSender;

    public void Dispose() => watch.Dispose();

    private void Look()
    {
        if (time.GetElapsedTime(Volatile.Read(ref heardAt)) >= Silence)
        {
            foreach (DirectRequest request in running.Values.Where(request => request.Action == PartAction.None))
            {
                statements.Stop(null, request);
                (request.Receiver as PieceSender)?.Hear(DirectFrame.Gone);
            }
        }
    }
}
