using Picodata.Core;

namespace Picodata.Sql;

/// <summary>A client's session goes on with a block that has begun as a direct one (docs/internals/direct.md).</summary>
public sealed partial class SqlSession
{
    /// <inheritdoc/>
    public async ValueTask TakeOverAsync(BlockState block)
    {
        work.Begin(block.LastText);
        try
        {
            transaction.OpenBlock(block);
            counts.Count(SqlEvent.BlockTakenOver, Math.Min(block.Parts.Count, 1));

            // all are asked for, also behind a failure: a part that is left would keep its locks for seconds
            DbException? loss = null;
            foreach (BlockPart part in block.Parts)
            {
                DbException? failure = await AdoptAsync(block.Id, part).ConfigureAwait(false);
                loss ??= part.HasWritten ? failure : null;
            }

            if (loss is not null)
            {
                GiveUpTransaction();
                transaction.Lose(loss);
            }
        }
        finally
        {
            work.End();
        }
    }

    /// <summary>Gives the reason when the part is lost. A block can go on without one that has only read.</summary>
    private async ValueTask<DbException?> AdoptAsync(Guid block, BlockPart part)
    {
        try
        {
            await transaction.EnsureElsewhere(engine.Options.Shards!).AdoptAsync(part.Owner, block, part.Statements, work.Token).ConfigureAwait(false);
            return null;
        }
        catch (Exception failure) when (failure is DbException or OperationCanceledException)
        {
            return work.Told(failure, null) as DbException ?? new DbException(SqlStates.ConnectionFailure, $"replicaset {part.Owner} cannot be reached");
        }
    }

    /// <summary>Before a block is committed or prepared: one that has failed without the client's knowledge ends with its error.</summary>
    private void RequireNotLost()
    {
        if (transaction.TakeLoss() is { } loss)
        {
            transaction.CloseBlock();
            throw loss;
        }
    }
}
