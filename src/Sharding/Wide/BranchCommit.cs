using Picodata.Core;
using Picodata.Sql;
using Picodata.Storage;

namespace Picodata.Sharding;

/// <summary>
/// The commit of a coordinated transaction that writes at several places. The home decides it, and keeps its locks until the parts are
/// applied. Used once.
/// </summary>
internal sealed class BranchCommit(Coordinator coordinator, Transaction home, Place[] written) : IWideCommit
{
    private UpgradeGate.Passage? passage;

    public Guid Id { get; } = coordinator.Decisions.NewId();

    public IEnumerable<string> Places => written.Select(place => place.Owner.Name);

    /// <summary>True when the transaction changes a map.</summary>
    public required bool ChangesMap { get; init; }

    /// <summary>The tables that it may have written.</summary>
    public required IReadOnlyList<SpreadTable> Tables { get; init; }

    /// <summary>Completes when the decision is acknowledged, and each part is applied or its owner is in doubt.</summary>
    public async Task RunAsync()
    {
        try
        {
            WrittenDecision decision = await coordinator.Decider.CommitAsync(this).ConfigureAwait(false)
                ?? throw Owner.Away(string.Join(", ", Places), null);
            await (passage?.LeaveAfterAsync(decision.Told) ?? default).ConfigureAwait(false);
            await WaitAsync(decision.Told).ConfigureAwait(false);
        }
        finally
        {
            passage?.Dispose();
        }
    }

    public async Task<bool> PrepareAsync()
    {
        // After a change of definitions the tables' keys may not be those of the rows.
        var promise = new PartPromise(Id, home.ChangesSchema && coordinator.KnowsParts)
        {
            Tables = coordinator.KnowsParts && !home.ChangesSchema ? Tables : [],
            ChangesMap = ChangesMap && coordinator.KnowsParts,
        };
        await Task.WhenAll(written.Select(place => place.PrepareAsync(promise))).ConfigureAwait(false);
        return true;
    }

    public async ValueTask<long?> CommitAsync(Func<Transaction, bool> decide)
    {
        passage = await coordinator.Gate.EnterAsync(written).ConfigureAwait(false);
        using CommitTurn.Entry entry = await coordinator.Commits.EnterAsync().ConfigureAwait(false);
        if (!decide(home))
        {
            return null;
        }

#if PLANTED_BUGS
        long number = PlantedBugs.FreesLocksEarly ? home.Commit() : home.CommitKeepingLocks();
#else
        long number = home.CommitKeepingLocks();
#endif
        if (ChangesMap)
        {
            coordinator.NoteMapChange();
        }

        return number;
    }

    public Task BackOutAsync()
    {
        passage?.Dispose();
        return Task.WhenAll(written.Select(place => place.RollbackPreparedAsync()));
    }

    public async Task<Task<bool>> TellAsync(string place)
    {
        Place part = Array.Find(written, one => one.Owner.Name == place)!;
        Task<Task> applying = part.AskAsync(branch => branch.CommitPreparedAsync());
        await ((Task)applying).ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
        Task<bool> acknowledged = IsAcknowledgedAsync(part, applying);
        passage?.NoteApplied(part);
        return acknowledged;
    }

    private static async Task<bool> IsAcknowledgedAsync(Place part, Task<Task> applying)
    {
        try
        {
            await (await applying.ConfigureAwait(false)).ConfigureAwait(false);
            return true;
        }
        catch (Exception lost) when (lost is PeerException or DbException or OperationCanceledException)
        {
            part.Owner.Doubt(part.Epoch);
            return false;
        }
    }

    private async Task WaitAsync(Task told)
    {
        try
        {
            await told.ConfigureAwait(false);
        }
        catch (DbException takenBack) when (takenBack.SqlState is SqlStates.DiskFull or SqlStates.IoError)
        {
            await BackOutAsync().ConfigureAwait(false);
            throw;
        }
        catch (OperationCanceledException stopped)
        {
            throw HomeCommit.Unknown(stopped);
        }
    }
}
