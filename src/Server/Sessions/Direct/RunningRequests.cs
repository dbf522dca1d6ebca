using System.Collections.Concurrent;
using Picodata.PgWire;

namespace Picodata.Server;

/// <summary>
/// The unanswered requests of one stream, at their owner. It stops them when the other instance falls silent. That instance is about to
/// tell its clients that the outcome is unknown, and a round must not commit after they have checked it. Thread-safe.
/// </summary>
internal sealed class RunningRequests : IDisposable
{
    /// <summary>Fewer than those after which a <see cref="DirectLine"/> gives up. It pings at each look while it waits.</summary>
    private const int SilentLooks = DirectLine.SilentLooks * 3 / 4;

    private readonly ConcurrentDictionary<long, DirectRequest> running = new();
    private readonly DirectStatements statements;
    private readonly ITimer watch;
    private int quietLooks;

    public RunningRequests(DirectStatements statements, TimeProvider time)
    {
        this.statements = statements;
        watch = time.CreateTimer(_ => Look(), null, DirectLine.Look, DirectLine.Look);
    }

    /// <summary>Call this for each frame that arrives.</summary>
    public void NoteFrame() => Volatile.Write(ref quietLooks, 0);

    public void Add(long number, DirectRequest request) => running[number] = request;

    public void Remove(long number) => running.TryRemove(number, out _);

    /// <summary>Null when the request has been answered, or may not stream.</summary>
    public PieceSender? SenderOf(long number) => running.GetValueOrDefault(number)?.Receiver as PieceSender;

    public void Dispose() => watch.Dispose();

    private void Look()
    {
        if (Interlocked.Increment(ref quietLooks) == SilentLooks)
        {
            foreach (DirectRequest request in running.Values.Where(request => request.Action == PartAction.None))
            {
                statements.Stop(null, request);
                (request.Receiver as PieceSender)?.Hear(DirectFrame.Gone);
            }
        }
    }
}
