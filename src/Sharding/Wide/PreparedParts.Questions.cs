using Microsoft.Extensions.Logging;
using Picodata.Core;
using Picodata.Storage;

namespace Picodata.Sharding;

/// <summary>When deciders are asked: before a view that a part would be missing in, and when their word is late.</summary>
internal sealed partial class PreparedParts
{
    /// <summary>A hold that has run out too early is twice as long at the next try, so many times.</summary>
    private const int MostDoublings = 6;

    private bool isWatching;

    /// <summary>
    /// Opens a view that has all decided blocks of its scope. The others are kept open by the holds that it gives; null when there are none.
    /// 08006 when a decider stays away.
    /// </summary>
    /// <param name="reader">Null: no view is opened.</param>
    /// <param name="least">How long the holds have to stand.</param>
    public async ValueTask<DeciderHolds?> OpenViewAsync(ReadScope scope, Transaction? reader, TimeSpan? least, CancellationToken cancel)
    {
        for (int failures = 0; ; failures++)
        {
            DirectCommits.Hold own;
            List<PreparedPart> inScope;
            lock (Turn)
            {
                if (parts.Count == 0 || (inScope = In(scope)).Count == 0)
                {
                    reader?.OpenView();
                    return null;
                }

                // nothing new is prepared meanwhile
                own = prepared.Commits.Begin((least > wire.Pause ? least.Value : wire.Pause) * (1 << Math.Min(failures, MostDoublings)));
            }

            var holds = new DeciderHolds(wire);
            List<PreparedPart> unheard;
            bool isOpen = false;
            try
            {
                unheard = await AskAsync(inScope, holds, own.Length).WaitAsync(cancel).ConfigureAwait(false);
                lock (Turn)
                {
                    // the deciders have begun to count later than this
                    isOpen = In(scope).TrueForAll(part => holds.Has(part) && prepared.Commits.Stands(own));
                    if (isOpen)
                    {
                        reader?.OpenView();
                        return holds;
                    }
                }
            }
            finally
            {
                prepared.Commits.Release(own);
                if (!isOpen)
                {
                    holds.Release();
                }
            }

            if (unheard.Count > 0)
            {
                failures = -1;
                await WaitForDeciderAsync(unheard[0], cancel).ConfigureAwait(false);
            }
        }
    }

    private List<PreparedPart> In(ReadScope scope) =>
#if PLANTED_BUGS
        PlantedBugs.OpensViewPastParts ? [] :
#endif
        [.. parts.Values.Where(part => part.Buckets.Touches(scope))];

    private bool IsOverdue(PreparedPart part) => prepared.Time.GetElapsedTime(part.PreparedAt) > wire.Patience;

    private async Task WaitForDeciderAsync(PreparedPart part, CancellationToken cancel)
    {
        if (IsOverdue(part))
        {
            throw new DbException(
                SqlStates.ConnectionFailure,
                $"replicaset {part.Decider} cannot be reached",
                $"only that replicaset knows the outcome of a transaction that wrote these rows on {wire.Replicaset}",
                $"run the transaction again when the replicaset has a primary; if it is lost for good, see `picodata settle {part.Decider}`");
        }

        await part.Buckets.Ended.Task.WaitAsync(wire.Pause, prepared.Time, cancel).ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
        cancel.ThrowIfCancellationRequested();
    }

    /// <summary>Ends the parts that are decided, and gives those whose deciders have not answered.</summary>
    /// <param name="holds">Gets those that are open.</param>
    private Task<List<PreparedPart>> AskAsync(List<PreparedPart> asked, DeciderHolds holds, TimeSpan length) => work.RunAsync(async () =>
    {
        List<PreparedPart>[] groups = [.. asked.GroupBy(part => part.Decider).Select(group => group.ToList())];
        bool?[]?[] answers = await Task.WhenAll(groups.Select(group => SettleAsync(group, holds.Name, length))).ConfigureAwait(false);
        holds.Add(groups.SelectMany((group, i) => group.Where((_, at) => answers[i] is { } outcomes && outcomes[at] is null)));
        return groups.Where((_, i) => answers[i] is null).SelectMany(group => group).ToList();
    });

    /// <summary>For the parts of one decider. Gives its answer.</summary>
    private async Task<bool?[]?> SettleAsync(List<PreparedPart> asked, string hold, TimeSpan length)
    {
        List<(Guid, bool)> question;
        lock (Turn)
        {
            question = asked.ConvertAll(part => (part.Id, Refuses: !part.IsAlive));
        }

#if PLANTED_BUGS
        question = PlantedBugs.LeavesLapsedPartOpen ? asked.ConvertAll(part => (part.Id, false)) : question;
#endif

        // the word of some has come already
        bool?[]? outcomes = asked.TrueForAll(part => part.Applying is not null)
            ? [.. asked.Select(_ => (bool?)true)]
            : await wire.AskAsync(asked[0].Decider, hold, length, question).ConfigureAwait(false);
        await Task.WhenAll(asked.Select((part, i) => outcomes?[i] switch
        {
            true => CommitAsync(part.Id),
            false => part.Applying ?? Task.FromResult(Undo(part.Id, keepsBlock: false)),
            null => Task.CompletedTask,
        })).ConfigureAwait(false);
        return outcomes;
    }

    /// <summary>In the turn.</summary>
    private void Watch()
    {
        if (!isWatching)
        {
            isWatching = true;
            _ = work.Begin(WatchAsync);
        }
    }

    /// <summary>Asks about parts that have waited for a pause, as long as there are any.</summary>
    private async Task WatchAsync()
    {
        while (true)
        {
            await prepared.Time.WaitAsync(wire.Pause, work.Life).ConfigureAwait(false);
            List<PreparedPart> late;
            lock (Turn)
            {
                isWatching = parts.Count > 0;
                if (!isWatching)
                {
                    return;
                }

                late = [.. parts.Values.Where(part => prepared.Time.GetElapsedTime(part.PreparedAt) >= wire.Pause)];
            }

            try
            {
                (await AskAsync(late, new DeciderHolds(wire), TimeSpan.Zero).ConfigureAwait(false)).ForEach(NoteUnheard);
            }
            catch (DbException failure)
            {
                log.LogDebug("a prepared transaction cannot be resolved yet: {Reason}", failure.Message);
            }
        }
    }

    private void NoteUnheard(PreparedPart part)
    {
        if (!IsOverdue(part))
        {
            return;
        }

        if (Database.NoteOfPrepared(part.Id) is null)
        {
            // it has nothing to commit, only locks
            Undo(part.Id, keepsBlock: false, isSettled: true);
        }
        else if (!part.IsReported)
        {
            part.IsReported = true;
            log.LogWarning("transaction {Id} keeps its rows locked here until replicaset {Decider} reports whether it was committed", part.Id, part.Decider);
        }
    }
}
