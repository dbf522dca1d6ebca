using Picodata.Core;
using Picodata.Sql;

namespace Picodata.PgWire;

/// <summary>Commits or rolls back the parts of a direct block, from its client's instance (docs/internals/direct.md).</summary>
/// <param name="block">As the owners have it.</param>
/// <param name="activity">Is told which owner decides.</param>
internal readonly struct BlockEnding(DirectStatements direct, SessionProfile profile, BlockState block, ClientActivity activity)
{
    /// <summary>Returns nothing for a success, else an ErrorResponse. After null the parts are as they were.</summary>
    public ValueTask<byte[]?> CommitAsync()
    {
        if (block.Notifications.Length == 0)
        {
            return CommitPartsAsync();
        }

        // The home commits a block that has only notified as cheaply as it would deliver for it.
        var batch = new DirectBatch(block.Id, profile.DatabaseOid, block.Notifications);
        return Array.Exists(block.Parts, HasWritten)
            ? direct.Places.Courier!.CommitAsync(batch, CommitPartsAsync, OutcomeOf)
            : default;
    }

    private static bool HasWritten(BlockPart part) => part.HasWritten;

    private static CommitOutcome OutcomeOf(byte[]? error) => error switch
    {
        null => CommitOutcome.Failed,
        [] => CommitOutcome.Durable,
        _ => NotifyingCommit.OutcomeOf(AnswerFrames.SqlStateOf(error)),
    };

    private async ValueTask<byte[]?> CommitPartsAsync()
    {
        BlockPart[] written = Array.TrueForAll(block.Parts, HasWritten) ? block.Parts : Array.FindAll(block.Parts, HasWritten);
        if (written.Length == 0)
        {
            // Only the first part hears of the commit, so that the block is counted once.
            _ = block.Parts is [var first, ..] ? direct.AskAsync(first.Owner, RequestOf(PartAction.Commit, [first])).AsTask() : null;
            await RollbackAsync(block.Parts.Skip(1)).ConfigureAwait(false);
            return [];
        }

        DirectOwner? decider = direct.Places.Find(written[0].Owner);
        for (int i = 1; i < written.Length; i++)
        {
            decider = DirectOwner.ToDecide(decider, direct.Places.Find(written[i].Owner));
        }

        if (decider is not { Replicaset: var name })
        {
            return null;
        }

        activity.NoteOwner(decider);
        DirectRequest commit = RequestOf(PartAction.Commit, written) with { MayCommit = true };
        if ((await direct.RunAsync(decider, commit).ConfigureAwait(false)).Answer is not { } error)
        {
            return null;
        }

        if (block.Parts.Length > 1)
        {
            // A part that is prepared does not hear of this rollback, because only the decider ends it.
            await RollbackAsync(block.Parts.Where(part => part.Owner != name && (!part.HasWritten || error.Length > 0)))
                .ConfigureAwait(false);
        }

        return error;
    }

    /// <summary>
    /// Rolls parts back, which cannot fail. A part that does not hear of it refuses its next step, and the home rolls it back then.
    /// This waits briefly for the owners that hold row locks, so that a later SKIP LOCKED does not skip these rows.
    /// </summary>
    /// <param name="rest">What stays of the block; null for nothing.</param>
    public async ValueTask RollbackAsync(IEnumerable<BlockPart> parts, BlockState? rest = null)
    {
        List<Task>? awaited = null;
        foreach (BlockPart part in parts)
        {
            int kept = rest?.StatementsAt(part.Owner) ?? 0;
            if (kept < part.Statements
                && direct.AskAsync(part.Owner, RequestOf(PartAction.TakeBack, [part]) with { KeptStatements = kept }).AsTask()
                    is { IsCompleted: false } asking
                && (part.HasWritten || rest is not null))
            {
                (awaited ??= []).Add(asking);
            }
        }

        if (awaited is not null)
        {
            await direct.Places.Time.PauseAsync(direct.Places.BlockTime, Task.WhenAll(awaited)).ConfigureAwait(false);
        }
    }

    private DirectRequest RequestOf(PartAction action, BlockPart[] parts) => DirectRequest.For(action, profile, block, parts);
}
