using Microsoft.Extensions.Logging;
using Picodata.Core;
using Picodata.Storage;
using Picodata.Storage.Files;

namespace Picodata.Sharding;

/// <summary>
/// An owner's prepared parts, of branches and of direct blocks (docs/internals/commits.md). Only its decider's word ends a part, or the
/// home's when the decider is lost. A part keeps its locks and its buckets until its commit is acknowledged. Thread-safe.
/// </summary>
internal sealed class PreparedParts(OwnerReign reign, ReignWork work, ILogger log)
{
    private readonly Dictionary<Guid, PreparedPart> parts = [];
    private readonly AppliedParts applied = new(reign.Database, reign.Wire, work, log);

    private Database Database => reign.Database;

    private Lock Turn => reign.Commits.Turn;

    /// <summary>Makes parts of records that earlier reigns have left, and locks their rows.</summary>
    /// <param name="rolledBack">Only this record, whose outcome is known.</param>
    public void TakeUp(Guid? rolledBack = null)
    {
        lock (Turn)
        {
            foreach (Guid id in Database.PreparedTransactions().Where(id => id == (rolledBack ?? id)))
            {
                PartNote note = PartNote.Of(Database, id);
                Transaction holder = Database.LockPrepared(id);
#if PLANTED_BUGS
                if (!PlantedBugs.ForgetsLocksOfPart)
#endif
                {
                    holder.TakeLocks(note.RowLocks, _ => true, claimsRows: false);
                }

                Add(new PreparedPart(id, note, reign.Buckets.Add(id, note.Buckets), holder, null)
                {
                    HasRecord = true,
                    IsLarge = true,
                    IsRolledBack = rolledBack is not null,
                    MayChangeMap = note.Decider == PartNote.Home && reign.Wire.AreAllUpgraded(),
                });
            }
        }
    }

    public List<PreparedPart> FindAll(Func<PreparedPart, bool> isWanted)
    {
        lock (Turn)
        {
            return parts.Count == 0 ? [] : [.. parts.Values.Where(isWanted)];
        }
    }

    /// <summary>Prepares a branch, and returns the number to wait for. When this throws, nothing has happened.</summary>
    public async ValueTask<long> PrepareAsync(PartPromise promise, Transaction transaction)
    {
        using CommitTurn.Entry entry = await reign.Commits.EnterAsync().ConfigureAwait(false);
        bool isLarge = transaction.WriteCount > Branch.LargeWrites;
        var note = new PartNote(PartNote.Home, reign.Buckets.Of(transaction, promise.Tables), []);

        // The record of a part with locks alone makes the next primary wait for the decision.
        bool always = transaction.Ticket != 0;
#if PLANTED_BUGS
        always &= !PlantedBugs.PreparesLocksInMemory;
#endif
        long number = transaction.Prepare(promise.Id, always, promise.PrecedesDefinitions);
        lock (Turn)
        {
            PreparedBuckets.Entry buckets = reign.Buckets.Add(promise.Id, note.Buckets);
            Add(new PreparedPart(promise.Id, note, buckets, transaction, null)
            {
                HasRecord = number != 0,
                HasBranch = true,
                IsLarge = isLarge,
                MayChangeMap = promise.ChangesMap,
            });
        }

        return number;
    }

    /// <summary>Answers <see cref="PartCall.Prepare"/>. After false the block is as it was, or lost.</summary>
    public async Task<bool> PrepareAsync(Guid id, int statements, string decider, IReadOnlyList<string> places)
    {
        DirectBlock? block;
        lock (Turn)
        {
            block = reign.Blocks.Enter(id, statements);
        }

        long? number = null;
        try
        {
            number = block is null ? null : await reign.Commits
                .ApplyAsync(block, own => own.IsAlive && IsMember(decider), own => Promise(own, decider, places)).ConfigureAwait(false);
        }
        finally
        {
            if (number is null)
            {
                block?.Dispose();
            }
        }

#if PLANTED_BUGS
        number = PlantedBugs.PromisesUnsynced && number is not null ? 0 : number;
#endif

        await (number is { } promised ? Database.WaitReplicatedAsync(promised, work.Life) : default).ConfigureAwait(false);
        return number is not null;
    }

    /// <summary>The part's branch has ended. From now on the part asks the home.</summary>
    public void Orphan(Guid id)
    {
        lock (Turn)
        {
            parts.GetValueOrDefault(id)?.HasBranch = false;
        }
    }

    /// <summary>Applies a part, and waits until that is acknowledged. Returns false where <see cref="Apply"/> returns null.</summary>
    public async Task<bool> CommitAsync(Guid id, bool isSettled = false)
    {
        Task? acknowledged = await ApplyAsync(id, isSettled).ConfigureAwait(false);
        await (acknowledged ?? Task.CompletedTask).ConfigureAwait(false);
        return acknowledged is not null;
    }

    /// <summary>As <see cref="Apply"/>, after the hold that stands.</summary>
    public async ValueTask<Task?> ApplyAsync(Guid id, bool isSettled = false)
    {
        await LeaveThreadIfLargeAsync([id]).ConfigureAwait(false);
        using CommitTurn.Entry entry = await reign.Commits.EnterAsync().ConfigureAwait(false);
        return Apply(id, isSettled);
    }

    /// <summary>
    /// Applies a part, inside a <see cref="CommitTurn.Entry"/>. A second call does no harm. The task completes when the commit is
    /// acknowledged. If it fails, the part is prepared as before. Returns null when the word is that of an expelled decider.
    /// </summary>
    /// <param name="isSettled">The word is the home's, in the place of a lost decider.</param>
    public Task? Apply(Guid id, bool isSettled = false)
    {
        PreparedPart? part;
        lock (Turn)
        {
            if (!parts.TryGetValue(id, out part))
            {
                // It has ended before, and a primary with a lease knows that.
                return Database.WaitReplicatedAsync(Database.AppliedLsn, work.Life).AsTask();
            }

            if (!isSettled && !IsMember(part.Decider))
            {
                return null;
            }

            // A settlement must not list a block between that check and its commit. A branch may be too large for the lock.
            part.IsCommitted = true;
            if (!part.IsOfHome)
            {
                return End(part);
            }
        }

        return End(part);
    }

    /// <summary>Lets the caller's stream send heartbeats while one of these parts is applied.</summary>
    public async ValueTask LeaveThreadIfLargeAsync(IReadOnlyList<Guid> ids)
    {
        if (FindAll(part => part.IsLarge && ids.Contains(part.Id)).Count > 0)
        {
            await PoolThread.Anew;
        }
    }

    /// <summary>Ends a part without its commit. Returns false when there is no such part.</summary>
    /// <param name="keepsBlock">Its block is open again.</param>
    /// <param name="isSettled">As for <see cref="Apply"/>.</param>
    public bool Undo(Guid id, bool keepsBlock = false, bool isSettled = false)
    {
        long number;
        lock (Turn)
        {
            // A decider forgets a transaction that is applied everywhere, and says "no" from then on.
            if (parts.GetValueOrDefault(id) is not { IsCommitted: false } part || !(isSettled || IsMember(part.Decider)))
            {
                return false;
            }

            number = Database.EndPrepared(id, commits: false);
            Remove(part, keepsBlock);
        }

        _ = work.Begin(() => TakeUpIfUndoneAsync(id, number));
        return true;
    }

    /// <summary>Ends a part by the home's word, and waits until that is acknowledged.</summary>
    public async Task<bool> SettleAsync(Guid id, bool commits)
    {
        if (commits)
        {
            return await CommitAsync(id, isSettled: true).ConfigureAwait(false);
        }

        long generation = Database.Generation;
        Undo(id, isSettled: true);
        await Database.ConfirmReadAsync(generation, work.Life).ConfigureAwait(false);
        return true;
    }

    /// <summary>Frees all locks: another instance is the primary now.</summary>
    public void Leave()
    {
        lock (Turn)
        {
            parts.Values.ToList().ForEach(part => Remove(part, keepsBlock: false));
        }
    }

    private static byte[] RowLocksOf(Transaction part)
    {
        var all = new MsgPackWriter(64);
        using IndexCursor locks = part.OpenRowLocks();
        while (locks.MoveNext())
        {
            all.WriteRaw(locks.Current);
        }

        return all.ToArray();
    }

    /// <summary>Under the lock: what the home has heard of the parts of an expelled decider stays true.</summary>
    private bool IsMember(string decider) => decider == PartNote.Home || reign.Wire.FateOf(decider) == ReplicasetFate.Member;

    private byte[] TraceOf(PreparedPart part) =>
#if PLANTED_BUGS
        PlantedBugs.LeavesNoTrace || (PlantedBugs.MovesUnnoticed && part.MayChangeMap) ? [] :
#endif
        part.Note.HasSiblings ? applied.Add(part.Id, part.Decider) : part.MayChangeMap ? LastMove.RowOf(part.Id) : [];

    /// <summary>Under the lock.</summary>
    private long Promise(DirectBlock block, string decider, IReadOnlyList<string> places)
    {
        var note = new PartNote(decider, reign.Buckets.Of(block.Transaction, []), places) { RowLocks = RowLocksOf(block.Transaction) };
        long number = block.Transaction.Promise(block.Id, note.ToBytes(), always: true);
        Add(new PreparedPart(block.Id, note, reign.Buckets.Add(block.Id, note.Buckets), block.Transaction, block)
        {
            HasRecord = number != 0,
        });
        return number;
    }

    private void Add(PreparedPart part)
    {
        parts.Add(part.Id, part);
        part.Holder.NoteEndElsewhere();
        reign.Questions.Watch();
    }

    private void Remove(PreparedPart part, bool keepsBlock)
    {
        if (parts.Remove(part.Id))
        {
            part.Leave(keepsBlock);
            reign.Buckets.Remove(part.Id);
        }
    }

    private Task End(PreparedPart part)
    {
        long number = Database.EndPrepared(part.Id, commits: true, TraceOf(part));
        part.Holder.NoteCommitted(isKnown: true);
        return AcknowledgeAsync(part, number);
    }

    private async Task AcknowledgeAsync(PreparedPart part, long number)
    {
        await Database.WaitReplicatedAsync(number, work.Life).ConfigureAwait(false);
        lock (Turn)
        {
            Remove(part, keepsBlock: false);
        }
    }

    /// <summary>A full disk brings a deleted record back. Its part is then rolled back again.</summary>
    private async Task TakeUpIfUndoneAsync(Guid id, long number)
    {
        try
        {
            await Database.WaitDurableAsync(number, work.Life).ConfigureAwait(false);
        }
        catch (DbException takenBack) when (takenBack.SqlState is SqlStates.DiskFull or SqlStates.IoError)
        {
            TakeUp(id);
        }
    }
}
