using Picodata.Harness.Scheduling;
using Picodata.Peers;
using Picodata.Sharding;
using Picodata.Storage;
using Xunit;

namespace Picodata.ClusterUnit.Sharding;

/// <summary>When all clients of a <see cref="SpreadBank"/> have ended, no lock, claim, prepared part or decision may stay.</summary>
internal static class Leftovers
{
    /// <summary>Blocks end by themselves, in about a tenth of a second.</summary>
    private static readonly TimeSpan Patience = TimeSpan.FromSeconds(20);

    public static async Task CheckAsync(SpreadBank bank, string when)
    {
        List<string> left = [];
        await Poll.UntilAsync(
            () => (left = [.. In(bank)]).Count == 0,
            $"{when}: nothing is left over",
            Patience.TotalSeconds,
            pauseMs: 5,
            detail: () => $"left over: {string.Join("; ", left)}",
            time: Surroundings.Time);
    }

    private static IEnumerable<string> In(SpreadBank bank) =>
        bank.Places.SelectMany(place => In(place.Value.Database).Select(what => $"{what} at {place.Key}"))
            .Concat(In(bank.Home).Select(what => $"{what} at the home"))
            .Concat(bank.Coordinator.Leases.Book.HasClaims ? ["a claim"] : [])
            .Concat(bank.Coordinator.Loans.IsEmpty ? [] : ["a lent cut"])
            .Concat(bank.Coordinator.Locks.IsEmpty ? [] : ["a ticket"]);

    private static IEnumerable<string> In(Database database)
    {
        (int Count, string What)[] counts;
        lock (database.Engine.Gate)
        {
            counts = [(database.Engine.Locks.Holders.Count, "transactions with locks"), (database.Engine.Locks.RowCount, "row locks")];
        }

        // A table may count a holder that no transaction stands for.
        using Transaction probe = database.BeginTransaction(IsolationLevel.ReadCommitted, readOnly: false);
        uint[] tables = [.. SpreadBank.Tables.Select(table => table.SpaceId), SpreadLists.Whole];
        counts =
        [
            .. counts,
            (tables.Count(id => Enum.GetValues<TableLockMode>().Any(mode => probe.IsLockedIn(id, mode))), "locked tables"),
            (database.PreparedTransactions().Count, "prepared parts"),
            (AppliedParts.StoredIn(database).Count, "traces of applied parts"),
            (DecisionRows.AreIn(database) ? 1 : 0, "or more decisions"),
        ];
        return counts.Where(left => left.Count > 0).Select(left => $"{left.Count} {left.What}");
    }
}
