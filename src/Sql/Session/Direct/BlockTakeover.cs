using Picodata.Core;

namespace Picodata.Sql;

/// <summary>Makes a direct block the transaction of its client's session (docs/internals/direct.md).</summary>
internal sealed class BlockTakeover(
    SqlEngine engine, SessionTransaction transaction, CarriedBlock carried, SessionWork work, SqlStripe counts, TransactionUndo undo)
{
    /// <summary>The first error that has cost the block some of its work.</summary>
    private DbException? loss;

    /// <inheritdoc cref="DirectHandover.TakeOverAsync"/>
    public async ValueTask RunAsync(BlockState block)
    {
        work.Begin(block.LastText, precedesStatement: true);
        try
        {
            transaction.OpenBlock(block);
            counts.Count(SqlEvent.BlockTakenOver, Math.Min(block.Parts.Length, 1));

            // The home's own part becomes the session's transaction, so it comes first.
            string? home = engine.Options.Shards?.Home;
            BlockPart here = block.Parts.FirstOrDefault(part => part.Owner == home);
            IOwnPart? own = null;
            if (here.Statements > 0)
            {
                Try(here, () => transaction.Adopt((own = engine.Options.Shards!.AdoptOwn(block.Id, here.Statements)).Transaction));
            }

            if (block.Snapshot is { } snapshot && !transaction.EnsureElsewhere(engine.Options.Shards!).TryAdoptSnapshot(snapshot.Cut))
            {
                loss ??= new DbException(
                    SqlStates.SerializationFailure, "the snapshot of the transaction is no longer available",
                    "an instance or a connection between instances has failed, or has stalled", "run the transaction again");
            }

            // All parts are adopted, even after a failure: an abandoned part would keep its locks for seconds.
            List<(BlockPart Part, IAdoptedPart Adopted)> parts = [];
            foreach (BlockPart part in block.Parts.Where(part => part.Owner != home))
            {
                int[] savepoints = [.. block.Savepoints.Select(savepoint => BlockState.StatementsIn(savepoint.Parts, part.Owner))];
                await TryAsync(part, async () => parts.Add((part, await AdoptAsync(part, savepoints).ConfigureAwait(false))))
                    .ConfigureAwait(false);
            }

            Replay(block, own, parts.ConvertAll(part => part.Adopted));
            Try(here, () => own?.ConfirmAdoption());
            foreach ((BlockPart part, IAdoptedPart adopted) in parts)
            {
                await TryAsync(part, adopted.ConfirmAsync).ConfigureAwait(false);
            }

            if (loss is not null)
            {
                undo.GiveUp();
                transaction.Lose(loss);
            }
        }
        finally
        {
            work.End();
        }

        if (loss is null && work.FollowsAttempt)
        {
            work.PassCancelOn();
        }

        Task<IAdoptedPart> AdoptAsync(BlockPart part, int[] savepoints) =>
            transaction.EnsureElsewhere(engine.Options.Shards!).AdoptAsync(part.Owner, block.Id, part.Statements, savepoints, work.Token);
    }

    /// <summary>Takes the parts' locks between the right savepoints.</summary>
    private void Replay(BlockState block, IOwnPart? own, List<IAdoptedPart> parts)
    {
        List<byte> given = [];
        try
        {
            carried.Replay(block, savepoint =>
            {
                parts.ForEach(part => given.AddRange(part.Advance()));
                return savepoint is null ? null
                    : own?.MarkAfter(BlockState.StatementsIn(savepoint.Parts, engine.Options.Shards!.Home)).WithLocks([.. given]);
            });
        }
        catch (DbException full)
        {
            loss ??= full;
        }
    }

    private void Try(BlockPart part, Action step)
    {
        try
        {
            step();
        }
        catch (DbException failure)
        {
            NoteLoss(part, failure);
        }
    }

    private async Task TryAsync(BlockPart part, Func<Task> step)
    {
        try
        {
            await step().ConfigureAwait(false);
        }
        catch (Exception failure) when (failure is DbException or OperationCanceledException)
        {
            NoteLoss(part, failure);
        }
    }

    /// <summary>A block can continue without a part that has only read.</summary>
    private void NoteLoss(BlockPart part, Exception failure) => loss ??= !part.HasWritten ? null
        : work.Told(failure, null) as DbException
            ?? new DbException(SqlStates.ConnectionFailure, $"replicaset {part.Owner} cannot be reached");
}
