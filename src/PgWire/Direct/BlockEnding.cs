using Picodata.Core;
using Picodata.Sql;

namespace Picodata.PgWire;

/// <summary>Commits or rolls back the parts of a direct block, from its client's instance (docs/internals/direct.md).</summary>
/// <param name="activity">Is told which owner decides.</param>
internal readonly struct BlockEnding(DirectStatements direct, byte[] profile, BlockState block, ClientActivity activity)
{
    /// <summary>Returns nothing for a success, else an ErrorResponse. After null the parts are as they were.</summary>
    public async ValueTask<byte[]?> CommitAsync()
    {
        BlockPart[] written = [.. block.Parts.Where(part => part.HasWritten)];
        if (written.Length == 0)
        {
            await LeaveAsync(block.Parts, BlockEnd.Commit).ConfigureAwait(false);
            return [];
        }

        // This instance decides when it can, which saves a round trip.
        string name = direct.Places.Nearest is { IsHere: true } here && Array.Exists(written, part => part.Owner == here.Replicaset)
            ? here.Replicaset
            : written[0].Owner;
        if (direct.Places.Find(name) is not { } decider)
        {
            return null;
        }

        activity.NoteOwner(decider);
        DirectRequest commit = RequestOf(written, BlockEnd.Commit) with { MayCommit = true };
        if ((await direct.RunAsync(decider, commit).ConfigureAwait(false)).Answer is not { } error)
        {
            return null;
        }

        // A part that is prepared does not hear of this rollback, because only the decider ends it.
        await LeaveAsync(block.Parts.Where(part => part.Owner != name && (!part.HasWritten || error.Length > 0))).ConfigureAwait(false);
        return error;
    }

    /// <summary>
    /// Ends parts whose end cannot fail. It waits briefly for the owners that hold row locks, so that a later SKIP LOCKED does not skip
    /// these rows.
    /// </summary>
    /// <param name="end">Only the first part hears of a commit, so that the block is counted once.</param>
    public async ValueTask LeaveAsync(IEnumerable<BlockPart> parts, BlockEnd end = BlockEnd.Rollback)
    {
        List<Task>? freeing = null;
        foreach (BlockPart part in parts)
        {
            Task? ending = direct.Places.Find(part.Owner) is { } owner ? direct.RunAsync(owner, RequestOf([part], end)).AsTask() : null;
            end = BlockEnd.Rollback;
            if (part.HasWritten && ending is { IsCompleted: false })
            {
                (freeing ??= []).Add(ending);
            }
        }

        if (freeing is not null)
        {
            await direct.Places.Time.PauseAsync(direct.Places.BlockTime, Task.WhenAll(freeing)).ConfigureAwait(false);
        }
    }

    private DirectRequest RequestOf(BlockPart[] parts, BlockEnd end) =>
        new(profile, default, new BlockState(block.Id, block.StartedAt, block.IsReadOnly) { Parts = parts }) { End = end };
}
