using Picodata.Replication;

namespace Picodata.ClusterUnit.Simulation;

/// <summary>Disks that are full for a while, and a primary that has lost touch with its cluster.</summary>
internal sealed partial class ModelNode
{
    private static readonly TimeSpan RetryAfter = TimeSpan.FromMilliseconds(500);

    private Reign? pending;
    private long touchedAt;

    public bool IsCutOff { get; private set; }

    /// <summary>The row of its reign is in its log.</summary>
    private bool HasBegun => planted == PlantedBug.BeginsWithoutRow || primary is null || (disk.Reigns.Count > 0 && disk.Reigns[^1].Term == primary.Term);

    private void Begin()
    {
        if (planted != PlantedBug.BeginsWithoutRow || primary!.Term == 1)
        {
            disk.Append(new ModelRow(primary!.Term, 0));
        }

        Flush();
    }

    /// <summary>The log could not be written: what was applied behind its end is gone, and nothing of it has left the instance.</summary>
    private void TakeBack()
    {
        int left = disk.Written;
        (int Lsn, Action Acknowledge)[] kept = [.. writers.Where(writer => writer.Lsn <= left)];
        if (planted != PlantedBug.AcknowledgesWhatItTookBack)
        {
            writers.Clear();
            Array.ForEach(kept, writers.Enqueue);
        }

        disk.TakeBack();
        readers.RemoveAll(reader => reader.Seen > left);
        if (following is { Line: { } line } mine)
        {
            line.Close();
            Reconnect(mine, line);
        }

        // whoever waits for all that is applied waits for what is left of it
        Action[] reached = left > durable ? [] : [.. untilSynced.Select(waiter => waiter.Then)];
        (int Upto, Action Then)[] waiting = left > durable ? [.. untilSynced.Select(waiter => (Math.Min(waiter.Upto, left), waiter.Then))] : [];
        untilSynced.Clear();
        untilSynced.AddRange(waiting);
        Array.ForEach(reached, then => then());
    }

    private void Touch()
    {
        touchedAt = process.World.Now;
        IsCutOff = false;
    }

    /// <summary>After a while without a lease those who wait are told that the outcome is not known; it goes on when the lease is back.</summary>
    private void WatchTouch()
    {
        if (around.IsOpen())
        {
            Touch();
        }
        else if (!IsCutOff && process.World.Now - touchedAt > around.Options.TouchLimit.Ticks)
        {
            IsCutOff = true;
            writers.Clear();
            readers.Clear();
        }
    }
}
