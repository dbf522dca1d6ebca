using Picodata.Core;
using Picodata.Sql;
using Picodata.Storage;

namespace Picodata.Sharding;

/// <summary>Many new rows, with one question to each place.</summary>
internal sealed partial class ShardedTransaction
{
    /// <summary>The error of a batch, with its statement. Nobody knows which of its rows are in, so no later batch can be judged.</summary>
    private (int Statement, DbException Error)? failedBatch;

    public WriteResult InsertAll(SpreadTable table, IReadOnlyList<ReadOnlyMemory<byte>> tuples, out int done)
    {
#if PLANTED_BUGS
        failedBatch = PlantedBugs.RepeatsFailedBatch ? null : failedBatch;
#endif
        if (failedBatch is { } failed && failed.Statement == statement)
        {
            throw failed.Error;
        }

        try
        {
            var batch = new InsertBatch(home, table.SpaceId, tuples);
            WriteResult result = batch.Run(locks, RouterOf(table, isTuple: true, default), cancel);
            done = batch.Done;
            return result;
        }
        catch (DbException error)
        {
            failedBatch = (statement, error);
            throw;
        }
    }
}
