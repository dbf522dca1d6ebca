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
            if (block.Statements > 0)
            {
                counts.Count(SqlEvent.BlockTakenOver);
                await transaction.EnsureElsewhere(engine.Options.Shards!).AdoptAsync(block.Owner, block.Id, block.Statements, work.Token).ConfigureAwait(false);
            }
        }
        catch (Exception failure) when (failure is DbException or OperationCanceledException)
        {
            // what has only read can go on without its past
            GiveUpTransaction();
            if (block.HasWritten)
            {
                transaction.Lose(work.Told(failure, null) as DbException ?? new DbException(SqlStates.ConnectionFailure, $"replicaset {block.Owner} cannot be reached"));
            }
        }
        finally
        {
            work.End();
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
