using System.Collections.Concurrent;
using Microsoft.Extensions.Logging;
using Picodata.Core;
using Picodata.Sql;
using Picodata.Storage;

namespace Picodata.Sharding;

/// <summary>
/// Commits wide blocks from one of their owners (docs/internals/direct.md). The other parts are prepared; this one is committed with the decision.
/// The decision stays until all have applied theirs. Thread-safe.
/// </summary>
internal sealed class Decider
{
    /// <summary>An owner that stays away is told ever more rarely, down to once in so many pauses.</summary>
    private const int MostPauses = 40;

    private readonly PreparedBranches prepared;
    private readonly PartWire wire;
    private readonly ReignWork work;
    private readonly Decisions decisions;

    /// <summary>For each decision that is written: completes when all parts have applied it.</summary>
    private readonly ConcurrentDictionary<Guid, Task> telling = new();

    /// <summary>Goes on with the decisions of earlier reigns.</summary>
    public Decider(PreparedBranches prepared, PartWire wire, ReignWork work, ILogger log)
    {
        (this.prepared, this.wire, this.work, decisions) = (prepared, wire, work, new Decisions(prepared.Database, reign: 0, log));
        foreach (Decision found in decisions.All)
        {
            Tell(found, () => found.Outcome.Task.WaitAsync(work.Life));
        }
    }

    private Database Database => prepared.Database;

    /// <inheritdoc cref="IDirectBlock.CommitAsync"/>
    public async Task<long?> CommitAsync(DirectBlock block, IReadOnlyList<BlockPart> others)
    {
        Decision decision = decisions.Begin(block.Id, others.Select(part => part.Owner));
        long? number = null;
        try
        {
            bool[] answers = await wire.PrepareAsync(block.Id, others).ConfigureAwait(false);
#if PLANTED_BUGS
            answers = PlantedBugs.DecidesUnprepared ? [] : answers;
#endif
            if (!answers.Contains(false))
            {
                number = await prepared.Commits.ApplyAsync(block, own => own.IsAlive, own => Decide(decision, own.Transaction)).ConfigureAwait(false);
            }

            return number;
        }
        finally
        {
            if (number is null)
            {
                // in this order: a part that is told "no" is rolled back, and the home could not take it over
                await Task.WhenAll(others.Select(part => wire.TellAsync(part.Owner, PartCall.BackOut, block.Id))).ConfigureAwait(false);
                decisions.Failed(decision);
            }
        }
    }

    /// <summary>Answers <see cref="PartCall.Ask"/>.</summary>
    public async Task<bool?[]> AnswerAsync(string hold, TimeSpan length, List<(Guid Block, bool Refuses)> blocks)
    {
        List<Task<bool>?> outcomes;
        lock (prepared.Commits.Turn)
        {
            outcomes = blocks.ConvertAll(asked => decisions.OutcomeOf(asked.Block, asked.Refuses));
            prepared.Commits.Release(hold);
#if PLANTED_BUGS
            length = PlantedBugs.DecidesWhileHeld ? TimeSpan.Zero : length;
#endif
            if (length > TimeSpan.Zero && outcomes.Contains(null))
            {
                prepared.Commits.Begin(length, hold);
            }
        }

        bool?[] answers = new bool?[outcomes.Count];
        for (int i = 0; i < answers.Length; i++)
        {
            answers[i] = outcomes[i] is { } outcome ? await outcome.WaitAsync(work.Life).ConfigureAwait(false) : null;
        }

        // this waits for the lease too: a primary that may have been deposed does not know all decisions
        await (answers.Contains(false) ? Database.WaitDurableAsync(Database.AppliedLsn, work.Life) : default).ConfigureAwait(false);
        return answers;
    }

    /// <summary>Completes when nobody needs the decisions that are written now. 08006 when one of their owners stays away.</summary>
    public async Task WaitToldAsync(CancellationToken cancel)
    {
        Task told = Task.WhenAll(telling.Values);
        await told.WaitAsync(wire.Patience, prepared.Time, cancel).ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
        cancel.ThrowIfCancellationRequested();
        if (!told.IsCompletedSuccessfully)
        {
            throw Owner.Away(string.Join(", ", decisions.Owners), null);
        }
    }

    /// <inheritdoc cref="Decisions.StopAsync"/>
    public Task StopAsync() => decisions.StopAsync();

    /// <summary>In the turn. Null when a part was told that the block will not be committed.</summary>
    private long? Decide(Decision decision, Transaction transaction)
    {
#if PLANTED_BUGS
        decision.IsRefused &= !PlantedBugs.DecidesRefused;
#endif
        if (!decisions.TryDecide(decision))
        {
            return null;
        }

        transaction.BeginStatement();
#if PLANTED_BUGS
        if (!PlantedBugs.KeepsDecisionInMemory)
#endif
        {
            Decisions.Write(decision, transaction);
        }

        transaction.EndStatement();
        long number = transaction.Commit();
        Tell(decision, () => ConfirmAsync(decision, number));
        return number;
    }

    /// <summary>False when the decision was taken back, or is left to the next reign. The parts learn of that by asking.</summary>
    private async Task<bool> ConfirmAsync(Decision decision, long number)
    {
        try
        {
#if PLANTED_BUGS
            if (!PlantedBugs.TellsUnsyncedDecision)
#endif
            {
                await Database.WaitDurableAsync(number, work.Life).ConfigureAwait(false);
            }

            decisions.Committed(decision);
            return true;
        }
        catch (DbException failure) when (failure.SqlState is SqlStates.DiskFull or SqlStates.IoError)
        {
            decisions.Failed(decision);
        }
        catch (Exception unknown) when (unknown is DbException or OperationCanceledException)
        {
            Decisions.Lost(decision);
        }

        return false;
    }

    private void Tell(Decision decision, Func<Task<bool>> isCommitted)
    {
        Task told = telling[decision.Id] = work.Begin(async () =>
        {
            if (await isCommitted().ConfigureAwait(false))
            {
                await Task.WhenAll(decision.Owners.Keys.ToList().Select(owner => TellAsync(decision, owner))).ConfigureAwait(false);
            }
        });
        _ = told.ContinueWith(_ => telling.TryRemove(decision.Id, out Task? _), CancellationToken.None, TaskContinuationOptions.OnlyOnRanToCompletion, TaskScheduler.Default);
    }

    private async Task TellAsync(Decision decision, string owner)
    {
        for (int tries = 1; !await wire.TellAsync(owner, PartCall.Commit, decision.Id).ConfigureAwait(false); tries++)
        {
#if PLANTED_BUGS
            if (PlantedBugs.ForgetsUntoldDecision)
            {
                break;
            }
#endif

            if (wire.FateOf(owner) == ReplicasetFate.Settled)
            {
                break;
            }

            // an owner that comes back asks by itself
            await prepared.Time.WaitAsync(wire.Pause * Math.Min(tries, MostPauses), work.Life).ConfigureAwait(false);
        }

        decisions.Applied(decision, owner);
    }
}
