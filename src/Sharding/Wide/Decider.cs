using System.Collections.Concurrent;
using Picodata.Core;
using Picodata.Storage;

namespace Picodata.Sharding;

/// <summary>
/// The one protocol for transactions that write at several places (docs/internals/commits.md). The other parts are prepared, and the
/// decider's own part is committed with the decision. The decision stays until all parts are applied. Thread-safe.
/// </summary>
internal sealed class Decider
{
    /// <summary>An owner that stays away is told ever more rarely, down to once in so many pauses.</summary>
    private const int MostPauses = 40;

    private readonly Decisions decisions;
    private readonly PartWire wire;
    private readonly ReignWork work;
    private readonly Func<string, Guid, Task<bool>> tell;
    private readonly Action<string>? abandoned;

    /// <summary>For each decision that is written: completes when all parts have applied it.</summary>
    private readonly ConcurrentDictionary<Guid, Task> telling = new();

    /// <summary>Goes on with the decisions of earlier reigns.</summary>
    /// <param name="tell">Tells a place that a transaction is committed. Returns true when its part is applied and acknowledged.</param>
    /// <param name="abandoned">Gets each place of a decision that was given up and has committed, before it is told.</param>
    public Decider(
        Decisions decisions, PartWire wire, ReignWork work, Func<string, Guid, Task<bool>> tell, Action<string>? abandoned = null)
    {
        (this.decisions, this.wire, this.work, this.tell, this.abandoned) = (decisions, wire, work, tell, abandoned);
        foreach (Decision found in decisions.All)
        {
            Finish(found, TellFoundAsync(found));
        }
    }

    private Database Database => decisions.Database;

    /// <summary>Returns null when the transaction was backed out. It is backed out too when this throws.</summary>
    public async Task<WrittenDecision?> CommitAsync(IWideCommit commit)
    {
        Decision decision = decisions.Begin(commit.Id, commit.Places);
        long? number = null;
        try
        {
            bool isPrepared = await commit.PrepareAsync().ConfigureAwait(false);
#if PLANTED_BUGS
            isPrepared |= PlantedBugs.DecidesUnprepared;
#endif
            number = isPrepared ? await commit.CommitAsync(own => TryDecide(decision, own)).ConfigureAwait(false) : null;
        }
        finally
        {
            if (number is null)
            {
                // In this order: a part that is told "no" is rolled back, and the home could not adopt its block.
                await commit.BackOutAsync().ConfigureAwait(false);
                decisions.Failed(decision);
            }
        }

        if (number is not { } written)
        {
            return null;
        }

        Task<Task<bool>[]> told = work.RunAsync(async () =>
        {
            await ConfirmAsync(decision, written).ConfigureAwait(false);
            return await Task.WhenAll(decision.Places.Select(commit.TellAsync)).ConfigureAwait(false);
        });
        Finish(decision, told);
        return new WrittenDecision(written, told);
    }

    /// <summary>Answers <see cref="PartCall.Ask"/>.</summary>
    public async Task<bool?[]> AnswerAsync(List<(Guid Id, bool Refuses)> parts)
    {
        List<Task<bool>?> outcomes = parts.ConvertAll(asked => decisions.OutcomeOf(asked.Id, asked.Refuses));
        bool?[] answers = new bool?[outcomes.Count];
        for (int i = 0; i < answers.Length; i++)
        {
            answers[i] = outcomes[i] is { } outcome ? await outcome.WaitAsync(work.Life).ConfigureAwait(false) : null;
        }

        // This waits for the lease too: a primary that may have been deposed does not know all decisions.
        await (answers.Contains(false) ? Database.WaitDurableAsync(Database.AppliedLsn, work.Life) : default).ConfigureAwait(false);
        return answers;
    }

    /// <summary>Under a hold: waits until the unfinished decisions are acknowledged, and lists them.</summary>
    public async ValueTask<List<Guid>> ListDecidedAsync(CancellationToken cancel)
    {
        var decided = new List<Guid>();
        foreach (Decision decision in decisions.All.Where(decision => decision.IsDeciding).ToList())
        {
            await ReadWait.Retriable(new ValueTask(decision.Outcome.Task.WaitAsync(cancel))).ConfigureAwait(false);
            if (await decision.Outcome.Task.ConfigureAwait(false))
            {
                decided.Add(decision.Id);
            }
        }

        return decided;
    }

    /// <summary>Completes when nobody needs the decisions that are written now. 08006 when one of their places stays away.</summary>
    public async Task WaitToldAsync(CancellationToken cancel)
    {
        Task told = Task.WhenAll(telling.Values);
        await told.WaitAsync(wire.Patience, wire.Time, cancel).ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
        cancel.ThrowIfCancellationRequested();
        if (!told.IsCompletedSuccessfully)
        {
            throw Owner.Away(string.Join(", ", decisions.Owners), null);
        }
    }

    /// <inheritdoc cref="Decisions.StopAsync"/>
    public Task StopAsync() => decisions.StopAsync();

    private bool TryDecide(Decision decision, Transaction own)
    {
#if PLANTED_BUGS
        decision.IsRefused &= !PlantedBugs.DecidesRefused;
#endif
        if (!decisions.TryDecide(decision))
        {
            return false;
        }

        own.BeginStatement();
#if PLANTED_BUGS
        if (!PlantedBugs.KeepsDecisionInMemory)
#endif
        {
            Decisions.Write(decision, own);
        }

        own.EndStatement();
        return true;
    }

    /// <summary>Throws when the decision was taken back, or is left to the next reign. The parts learn of that by asking.</summary>
    private async Task ConfirmAsync(Decision decision, long number)
    {
        try
        {
#if PLANTED_BUGS
            if (!PlantedBugs.TellsUnsyncedDecision)
#endif
            {
                await Database.WaitReplicatedAsync(number, work.Life).ConfigureAwait(false);
            }

            decisions.Committed(decision);
        }
        catch (DbException failure) when (failure.SqlState is SqlStates.DiskFull or SqlStates.IoError)
        {
            decisions.Failed(decision);
            throw;
        }
        catch (Exception unknown) when (unknown is DbException or OperationCanceledException)
        {
            Decisions.Lost(decision);
            throw;
        }
    }

    private Task<Task<bool>[]> TellFoundAsync(Decision found) => work.RunAsync(async () =>
    {
        await PoolThread.Anew;
        await found.Outcome.Task.WaitAsync(work.Life).ConfigureAwait(false);
        return found.Places.Select(place => tell(place, found.Id)).ToArray();
    });

    /// <summary>A primary that has lost its lease fails its waits, but it may get the lease back. It then has to decide.</summary>
    private async Task<Task<bool>[]> TellLostAsync(Decision decision)
    {
        while (decision.Outcome.Task.IsFaulted)
        {
            await wire.Time.WaitAsync(wire.Pause, work.Life).ConfigureAwait(false);
            Task acknowledged = Database.WaitReplicatedAsync(Database.AppliedLsn, work.Life).AsTask();
            await acknowledged.ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
            if (acknowledged.IsCompletedSuccessfully && decisions.Recover(decision))
            {
                decision.Places.ToList().ForEach(place => abandoned?.Invoke(place));
                return [.. decision.Places.Select(place => tell(place, decision.Id))];
            }
        }

        return [];
    }

    /// <param name="firstTries">In the order of the decision's places.</param>
    private void Finish(Decision decision, Task<Task<bool>[]> firstTries)
    {
        Task told = telling[decision.Id] = work.RunAsync(async () =>
        {
            await ((Task)firstTries).ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
            Task<bool>[] tries = await (firstTries.IsCompletedSuccessfully ? firstTries : TellLostAsync(decision)).ConfigureAwait(false);
            await Task.WhenAll(decision.Places.Zip(tries, (place, first) => InsistAsync(decision, place, first))).ConfigureAwait(false);
        });
        _ = told.ContinueWith(
            _ => telling.TryRemove(decision.Id, out Task? _), CancellationToken.None, TaskContinuationOptions.OnlyOnRanToCompletion,
            TaskScheduler.Default);
    }

    private async Task InsistAsync(Decision decision, string place, Task<bool> attempt)
    {
        for (int tries = 1; !await attempt.WaitAsync(work.Life).ConfigureAwait(false); tries++)
        {
#if PLANTED_BUGS
            if (PlantedBugs.ForgetsUntoldDecision)
            {
                break;
            }
#endif

            if (wire.FateOf(place) == ReplicasetFate.Settled)
            {
                break;
            }

            // An owner that comes back asks by itself.
            await wire.Time.WaitAsync(wire.Pause * Math.Min(tries, MostPauses), work.Life).ConfigureAwait(false);
            attempt = tell(place, decision.Id);
        }

        decisions.Applied(decision, place);
    }
}
