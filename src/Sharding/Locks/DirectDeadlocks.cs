using Picodata.Storage;
using Picodata.Storage.Files;

namespace Picodata.Sharding;

/// <summary>
/// Finds the cycles of waits that include direct transactions, at the home (docs/internals/row-locks.md). The victim of a cycle is its
/// youngest direct member. That one waits at exactly one owner, so a cycle has one victim without any record of victims. Thread-safe.
/// </summary>
/// <param name="blockersHere">Gives what a direct transaction waits for at the home.</param>
internal sealed class DirectDeadlocks(LockHolders holders, Func<long, IEnumerable<Transaction>> blockersHere, TimeProvider time)
{
    private readonly Lock gate = new();
    private readonly Dictionary<string, Report> reports = [];

    /// <summary>Answers <see cref="PartCall.ReportWaits"/>.</summary>
    public ReadOnlyMemory<byte> Answer(MsgPackReader arguments)
    {
        (string owner, TimeSpan stood) = (arguments.ReadString(), TimeSpan.FromMicroseconds(arguments.ReadInt64()));
        List<TicketWait> waits = arguments.ReadRest(static (ref from) => new TicketWait(from.ReadInt64(), from.ReadInt64()));
        var answer = new MsgPackWriter(16);
        answer.WriteList(VictimsAmong(owner, stood, waits), answer.WriteInt64);
        return answer.WrittenMemory;
    }

    /// <summary>Returns the tickets of this owner's waiters that have to fail.</summary>
    /// <param name="stood">Each of the waits has lasted at least so long.</param>
    public List<long> VictimsAmong(string owner, TimeSpan stood, List<TicketWait> waits)
    {
        ILookup<object, object> reported = Add(owner, new Report(time.GetTimestamp(), stood, waits))
            .SelectMany(HoldersOf, (wait, holder) => (Waiter: MemberOf(wait.Waiter), Holder: holder))
            .ToLookup(wait => wait.Waiter, wait => wait.Holder);
        return [.. waits.Select(wait => wait.Waiter).Distinct().Where(waiter => waiter < 0 && IsYoungestOfCycle(waiter, reported))];
    }

    /// <summary>Returns the waits of the reports that overlap in time. Only waits that have stood together can be a deadlock.</summary>
    private List<TicketWait> Add(string owner, Report newest)
    {
        lock (gate)
        {
            foreach ((string name, Report report) in reports)
            {
#if PLANTED_BUGS
                if (PlantedBugs.TrustsOldWaits)
                {
                    continue;
                }
#endif
                if (time.GetElapsedTime(report.At) > newest.Stood)
                {
                    reports.Remove(name);
                }
            }

            reports[owner] = newest;
            return [.. reports.Values.SelectMany(report => report.Waits)];
        }
    }

    /// <summary>A transaction of the home has a ticket for each of its branches, so its part here stands for it.</summary>
    private object MemberOf(long ticket) => holders.Of([ticket]).FirstOrDefault() ?? (object)ticket;

    /// <summary>A direct transaction may have a part here too, but its ticket stands for it.</summary>
    private static object MemberOf(Transaction part) => part.Ticket < 0 ? part.Ticket : part;

    /// <summary>A session's transaction has no ticket for the home's own rows, so a report cannot name it.</summary>
    private IEnumerable<object> HoldersOf(TicketWait wait) =>
#if PLANTED_BUGS
        PlantedBugs.MissesSessionAtHome ? [MemberOf(wait.Holder)] :
#endif
        wait.Holder == 0 ? blockersHere(wait.Waiter).Where(holder => holder.Ticket == 0) : [MemberOf(wait.Holder)];

    private bool IsYoungestOfCycle(long waiter, ILookup<object, object> reported)
    {
        var seen = new HashSet<object>();
        var pending = new Stack<object>([waiter]);
        while (pending.TryPop(out object? member) && !seen.Contains(waiter))
        {
            IEnumerable<object> atHome = member is Transaction own ? holders.Deadlocks.BlockersOf(own).Select(MemberOf) : [];
            foreach (object holder in reported[member].Concat(atHome))
            {
                // A younger transaction has a lower ticket.
                if ((holder is not long ticket || ticket >= waiter) && seen.Add(holder))
                {
                    pending.Push(holder);
                }
            }
        }

        return seen.Contains(waiter);
    }

    /// <param name="At">The timestamp of its arrival.</param>
    private sealed record Report(long At, TimeSpan Stood, List<TicketWait> Waits);
}
