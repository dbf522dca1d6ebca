using System.Collections.Concurrent;
using Picodata.Core;

namespace Picodata.Server;

/// <summary>What goes through the iproto port, and the calls that this instance makes to others, for monitoring. Thread-safe.</summary>
internal sealed class PeerCounters
{
    /// <summary>By procedure. The names are constants of the program, so they are few.</summary>
    private readonly ConcurrentDictionary<string, Calls> made = new(StringComparer.Ordinal);

    public Counter Accepted { get; } = new();

    public Counter Closed { get; } = new();

    /// <summary>Bytes.</summary>
    public Counter Received { get; } = new();

    /// <summary>Bytes.</summary>
    public Counter Sent { get; } = new();

    public Counter Requests { get; } = new();

    public Counter Answered { get; } = new();

    public IEnumerable<KeyValuePair<string, Calls>> Made => made;

    /// <summary>A call to another instance has ended.</summary>
    public void Called(string procedure, bool hasFailed, TimeSpan duration)
    {
        Calls calls = made.GetOrAdd(procedure, static _ => new Calls(new DurationHistogram(), new Counter()));
        calls.Durations.Observe(duration);
        calls.Failures.Add(hasFailed ? 1 : 0);
    }

    /// <summary>The calls of one procedure.</summary>
    internal sealed record Calls(DurationHistogram Durations, Counter Failures);
}
