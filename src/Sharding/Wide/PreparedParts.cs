using Microsoft.Extensions.Logging;
using Picodata.Core;
using Picodata.Storage;

namespace Picodata.Sharding;

/// <summary>
/// An owner's prepared parts of wide blocks (docs/internals/direct.md).
/// Only its decider's word ends a part, or the home's when the decider is lost.
/// It keeps its locks and its buckets until its commit is acknowledged.
/// Thread-safe.
/// </summary>
internal sealed partial class PreparedParts
{
    private readonly Dictionary<Guid, PreparedPart> parts = [];
    private readonly PreparedBranches prepared;
    private readonly PartWire wire;
    private readonly ReignWork work;
    private readonly AppliedParts applied;
    private readonly ILogger log;

    /// <summary>Takes up the parts of earlier reigns, with their locks.</summary>
    public PreparedParts(PreparedBranches prepared, PartWire wire, ReignWork work, ILogger log)
    {
        (this.prepared, this.wire, this.work, this.log) = (prepared, wire, work, log);
        applied = new AppliedParts(prepared, wire, work, log);
        lock (Turn)
        {
            foreach (Guid id in Database.PreparedTransactions())
            {
                if (Database.NoteOfPrepared(id) is { } note)
                {
                    Add(id, PartNote.Read(note), Database.LockPrepared(id), null);
                }
            }
        }
    }

    private Database Database => prepared.Database;

    private Lock Turn => prepared.Commits.Turn;

    /// <summary>Answers <see cref="PartCall.Prepare"/>. Behind false the block is as it was, or lost.</summary>
    public async Task<bool> PrepareAsync(Guid id, int statements, string decider, IReadOnlyList<string> places)
    {
        DirectBlock? block;
        lock (Turn)
        {
            block = prepared.Blocks.Enter(id, statements);
        }

        long? number = null;
        try
        {
            number = block is null ? null : await prepared.Commits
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

        // a part that has only locked rows has no record, and waits for the lease alone
        await (number is { } promised ? Database.WaitDurableAsync(promised, work.Life) : default).ConfigureAwait(false);
        return number is not null;
    }

    /// <summary>Applies a part. When this ends well that is acknowledged; else the part is prepared as before.</summary>
    /// <param name="isSettled">The word is the home's. That of a decider that was expelled gives false.</param>
    public async Task<bool> CommitAsync(Guid id, bool isSettled = false)
    {
        Task applying;
        lock (Turn)
        {
            PreparedPart? part = parts.GetValueOrDefault(id);
            if (part is not null && !isSettled && !IsMember(part.Decider))
            {
                return false;
            }

            // it has ended before, and a primary with a lease knows that
            applying = part is null ? Database.WaitDurableAsync(Database.AppliedLsn, work.Life).AsTask()
                : part.Applying is { IsCompleted: false } running ? running
                : part.Applying = AcknowledgeAsync(part, Database.EndPrepared(id, commits: true, TraceOf(part)));
        }

        await applying.ConfigureAwait(false);
        return true;
    }

    /// <summary>Ends a part without its commit. Should its record come back, the decider says the same again. False when there is no such part.</summary>
    /// <param name="keepsBlock">Its block is open again.</param>
    /// <param name="isSettled">As for <see cref="CommitAsync"/>.</param>
    public bool Undo(Guid id, bool keepsBlock, bool isSettled = false)
    {
        lock (Turn)
        {
            // a decider forgets a block that is applied everywhere, and says "no" from then on
            if (parts.GetValueOrDefault(id) is not { Applying: null } part || !(isSettled || IsMember(part.Decider)))
            {
                return false;
            }

            Database.EndPrepared(id, commits: false);
            Remove(part, keepsBlock);
            return true;
        }
    }

    /// <summary>Answers <see cref="PartCall.Settle"/>.</summary>
    public async Task<bool> SettleAsync(Guid id, bool commits)
    {
        if (commits)
        {
            return await CommitAsync(id, isSettled: true).ConfigureAwait(false);
        }

        Undo(id, keepsBlock: false, isSettled: true);
        await Database.WaitDurableAsync(Database.AppliedLsn, work.Life).ConfigureAwait(false);
        return true;
    }

    /// <summary>Lets go of all locks: another one is the primary now.</summary>
    public void Leave()
    {
        lock (Turn)
        {
            parts.Values.ToList().ForEach(part => Remove(part, keepsBlock: false));
        }
    }

    /// <summary>In the turn: what the home has heard of the parts of an expelled decider stays true.</summary>
    private bool IsMember(string decider) => wire.FateOf(decider) == ReplicasetFate.Member;

    private byte[] TraceOf(PreparedPart part) =>
#if PLANTED_BUGS
        PlantedBugs.LeavesNoTrace ? [] :
#endif
        part.Note.HasSiblings ? applied.Add(part.Id, part.Decider) : [];

    /// <summary>In the turn.</summary>
    private long Promise(DirectBlock block, string decider, IReadOnlyList<string> places)
    {
        var note = new PartNote(decider, prepared.Buckets.Of(block.Transaction), places);
        long number = block.Transaction.Promise(block.Id, note.ToBytes(), always: note.HasSiblings);
        Add(block.Id, note, block.Transaction, block);
        return number;
    }

    private void Add(Guid id, PartNote note, Transaction holder, DirectBlock? block)
    {
        parts.Add(id, new PreparedPart(id, note, prepared.Buckets.Add(id, note.Buckets), holder, block));
        Watch();
    }

    private void Remove(PreparedPart part, bool keepsBlock)
    {
        if (parts.Remove(part.Id))
        {
            part.Leave(keepsBlock);
            prepared.Buckets.Remove(part.Id);
        }
    }

    private async Task AcknowledgeAsync(PreparedPart part, long number)
    {
        await Database.WaitDurableAsync(number, work.Life).ConfigureAwait(false);
        lock (Turn)
        {
            Remove(part, keepsBlock: false);
        }
    }
}
