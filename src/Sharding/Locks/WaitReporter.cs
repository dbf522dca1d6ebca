using Picodata.Storage;
using Picodata.Storage.Files;

namespace Picodata.Sharding;

/// <summary>
/// Reports an owner's lasting waits to the home's <see cref="DirectDeadlocks"/>, and fails the victims that it names. Thread-safe.
/// </summary>
/// <param name="pause">Between two looks at the lock table. A wait is reported when both have found it.</param>
internal sealed class WaitReporter(OwnerReign reign, TimeSpan pause)
{
    private (long At, List<TicketWait> Waits) last = (0, []);
    private int isBusy;

    /// <summary>Call this more often than once in each pause. It does nothing when that is too early.</summary>
    public async Task LookAsync()
    {
        if (Interlocked.Exchange(ref isBusy, 1) == 1)
        {
            return;
        }

        try
        {
            if (reign.Time.GetElapsedTime(last.At) is var stood && stood >= pause)
            {
                List<TicketWait> before = last.Waits;
                last = (reign.Time.GetTimestamp(), reign.Database.DirectWaits());
                await ReportAsync([.. last.Waits.Intersect(before)], stood).ConfigureAwait(false);
            }
        }
        finally
        {
            Volatile.Write(ref isBusy, 0);
        }
    }

    private static HashSet<long> ReadVictims(MsgPackReader answer) => [.. answer.ReadList(static (ref from) => from.ReadInt64())];

    private async Task ReportAsync(List<TicketWait> waits, TimeSpan stood)
    {
#if PLANTED_BUGS
        waits = PlantedBugs.HidesDirectWaits ? [] : waits;
#endif
        if (waits.Count == 0)
        {
            return;
        }

        MsgPackWriter arguments = PartWire.Begin(PartCall.ReportWaits, 2 + (2 * waits.Count));
        arguments.WriteString(reign.Wire.Replicaset);
        arguments.WriteInt64((long)stood.TotalMicroseconds);
        foreach (TicketWait wait in waits)
        {
            arguments.WriteInt64(wait.Waiter);
            arguments.WriteInt64(wait.Holder);
        }

        if (await reign.Wire.CallAsync(PartNote.Home, arguments).ConfigureAwait(false) is { } answer
            && ReadVictims(new MsgPackReader(answer.Span)) is { Count: > 0 } victims)
        {
            reign.Database.FailWaits(waits.Where(wait => victims.Contains(wait.Waiter)).ToHashSet(), DeadlockSearch.Error);
        }
    }
}
