using Picodata.Sharding;
using Picodata.Sql;
using Picodata.Storage;
using Picodata.Storage.Files;

namespace Picodata.ClusterUnit.Sharding;

/// <summary>
/// A place of a <see cref="SpreadBank"/> that is lost for good, and its settlement. Its disk stands for an archive that lacks nothing.
/// </summary>
internal sealed class LostPlace(SpreadBank bank, string name, Database archive) : IAsyncDisposable
{
    /// <summary>The decisions that it had made, and not forgotten.</summary>
    public IReadOnlyList<Guid> Decided { get; } = [.. Decisions.StoredIn(archive).Select(decision => decision.Id)];

    /// <summary>Of the home's present reign.</summary>
    private Settlement Settlement => new(
        bank.Coordinator, bank.Calls.FromHome(), () => bank.Places.Keys,
        () => bank.Calls.Fates.Where(one => one.Value == ReplicasetFate.Lost).Select(one => (one.Key, UuidOf(one.Key))));

    public static async Task<LostPlace> LoseAsync(SpreadBank bank, string name) =>
        new(bank, name, await ((SinglePlace)bank.Places[name]).Owner.LoseForGoodAsync());

    /// <summary>After the bank's clients have ended.</summary>
    public void Expel()
    {
        bank.Calls.Fates[name] = ReplicasetFate.Lost;
        bank.Places.Remove(name);
    }

    /// <summary>The outcomes that the survivors alone would lead to.</summary>
    public async Task<IReadOnlyList<SettledTransaction>> PlanAsync() =>
        (await Settlement.PlanAsync(new SettlementOrder(name, [], []), CancellationToken.None)).Outcomes;

    public Task<IReadOnlyList<SettledTransaction>> EndTransactionsAsync(IReadOnlyList<Guid> archived, params Guid[] rollbacks) =>
        Settlement.EndTransactionsAsync(new SettlementOrder(name, archived, rollbacks), UuidOf(name), CancellationToken.None);

    /// <summary>Deals its buckets out to the other places, and ends the settlement.</summary>
    public async Task FillAsync(bool givesUp = false)
    {
        foreach (Guid id in archive.PreparedTransactions().Intersect(Settlement.Committed))
        {
            archive.EndPrepared(id, commits: true);
        }

        string[] heirs = ["home", .. bank.Places.Keys];
        foreach (SpreadTable table in SpreadBank.Tables)
        {
            Dictionary<int, string> targets = Settlement.BucketsAt(table, name)
                .ToDictionary(bucket => bucket, bucket => heirs[bucket / 3 % heirs.Length]);

            // twice, as after an answer that was lost
            await Settlement.FillAsync(table, name, targets, () => givesUp ? [] : [RowsOf(table)], CancellationToken.None);
            await Settlement.FillAsync(table, name, targets, () => givesUp ? [] : [RowsOf(table)], CancellationToken.None);
        }

        bank.Calls.Fates[name] = ReplicasetFate.Settled;
    }

    public ValueTask DisposeAsync() => archive.DisposeAsync();

    private static Guid UuidOf(string place) => new($"10570000-0000-4000-8000-{(int)place[0]:x12}");

    private ReadOnlyMemory<byte> RowsOf(SpreadTable table)
    {
        var page = new MsgPackWriter();
        using Transaction transaction = archive.BeginTransaction(IsolationLevel.ReadCommitted, readOnly: true);
        using IndexCursor rows = transaction.OpenCursor(table.SpaceId, 0, KeyRange.All, descending: false);
        while (rows.MoveNext())
        {
            page.WriteRaw(rows.Current);
        }

        return page.WrittenMemory;
    }
}
