using Picodata.Core;

namespace Picodata.Replication;

/// <summary>
/// The timer of a <see cref="ReplicationNode"/>: quick while something happens, and slow otherwise. Thread-safe.
///
/// K1 Ticks never stop. So an event that nobody reports is only noticed later.
/// K2 A tick begins within <see cref="Quick"/> of each <see cref="Stir"/>, and more follow at that pace for a second.
/// K3 One tick runs at a time: while a large commit holds the engine, no further pool threads wait for it.
/// </summary>
internal sealed class Ticker : IAsyncDisposable
{
    public static readonly TimeSpan Quick = TimeSpan.FromMilliseconds(50);

    /// <summary>The ticks in a row that must allow a slower pace. They outlast the archiver's pause between two shipments.</summary>
    public const int QuietTicks = 20;

    private readonly Lock sync = new();
    private readonly Action always;
    private readonly Func<TimeSpan> tick;
    private readonly TimeProvider time;
    private readonly ITimer timer;
    private TimeSpan pace = Quick;
    private int quiet;
    private int isTicking;

    /// <param name="always">Runs at every tick, also while an earlier one has not ended. It must not wait.</param>
    /// <param name="tick">Does the work, and returns the slowest pace that the present state allows.</param>
    public Ticker(Action always, Func<TimeSpan> tick, TimeProvider time)
    {
        (this.always, this.tick, this.time) = (always, tick, time);
        timer = time.CreateTimer(_ => Ring(), null, Timeout.InfiniteTimeSpan, Timeout.InfiniteTimeSpan);
    }

    public void Start() => timer.Change(Quick, Quick);

    /// <summary>Something has happened that ticks must follow up. Waits for nothing.</summary>
    public void Stir()
    {
        lock (sync)
        {
            quiet = 0;
            SetPace(Quick);
        }
    }

    public ValueTask DisposeAsync() => timer.DisposeAsync();

    private void Ring()
    {
        always();
        if (Interlocked.Exchange(ref isTicking, 1) != 0)
        {
            return;
        }

        try
        {
            TimeSpan allowed = tick();
            lock (sync)
            {
                quiet = allowed > Quick ? Math.Min(quiet + 1, QuietTicks) : 0;
                SetPace(quiet == QuietTicks ? allowed : Quick);
            }
        }
        finally
        {
            Volatile.Write(ref isTicking, 0);
        }
    }

    private void SetPace(TimeSpan wanted)
    {
        if (wanted != pace)
        {
            pace = wanted;
            timer.Change(time.UntilTick(wanted), wanted);
        }
    }
}
