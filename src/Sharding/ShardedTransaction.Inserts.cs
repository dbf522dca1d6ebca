using Picodata.Core;
using Picodata.Sql;
using Picodata.Storage;
using Picodata.Storage.Files;

namespace Picodata.Sharding;

/// <summary>Many new rows, with one question to each place.</summary>
internal sealed partial class ShardedTransaction
{
    /// <summary>Rows that are in, although one before them has to wait for an owner's lock. COPY gives the very same ones again.</summary>
    private readonly HashSet<ReadOnlyMemory<byte>> insertedEarly = [];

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
            return InsertBatch(table, tuples, out done);
        }
        catch (DbException error)
        {
            failedBatch = (statement, error);
            throw;
        }
    }

    private WriteResult InsertBatch(SpreadTable table, IReadOnlyList<ReadOnlyMemory<byte>> tuples, out int done)
    {
        var elsewhere = new Dictionary<string, List<int>>();
        WriteResult result = default;
        for (done = 0; done < tuples.Count; done++)
        {
            bool isIn = insertedEarly.Count > 0 && insertedEarly.Remove(tuples[done]);
            if (!isIn && (result = InsertOrLock(table, tuples[done].Span, done, elsewhere)).Outcome != WriteOutcome.Done)
            {
                break;
            }
        }

        found = null;
        (int taken, BranchAnswer? first) = (done, null);
        HashSet<int>? missing = null;
        foreach ((List<int> rows, Task<BranchAnswer> sent) in elsewhere.Select(pair => (pair.Value, SendAllAsync(table, pair.Key, pair.Value, tuples))).ToList())
        {
            if (Wait(sent) is { Outcome: not WriteOutcome.Done } answer)
            {
                int refused = rows.Find(row => tuples[row].Span.SequenceEqual(answer.Tuple.Span));
                (missing ??= []).UnionWith(rows.Where(row => row >= refused));
                (done, first) = refused < done ? (refused, answer) : (done, first);
            }
        }

        if (first is { Outcome: WriteOutcome.MustWait })
        {
            insertedEarly.UnionWith(Enumerable.Range(done, taken - done).Except(missing!).Select(row => tuples[row]));
        }

        return first is { } refusal ? ResultOf(refusal, table) : result;
    }

    /// <summary>Inserts a row of the home's. Of another it locks the keys, and notes its number under its owner.</summary>
    private WriteResult InsertOrLock(SpreadTable table, ReadOnlySpan<byte> tuple, int number, Dictionary<string, List<int>> elsewhere)
    {
        WriteResult result = OwnerToWrite(table, tuple, table.KeyFields, out string? owner);
        if (owner is null)
        {
            return result;
        }

        if (owner == coordinator.Home)
        {
            return home.Insert(table.SpaceId, tuple);
        }

        result = home.LockKeys(table.SpaceId, tuple, default);
        if (result.Outcome == WriteOutcome.Done)
        {
            (elsewhere.GetValueOrDefault(owner) ?? (elsewhere[owner] = [])).Add(number);
        }

        return result;
    }

    private Task<BranchAnswer> SendAllAsync(SpreadTable table, string owner, List<int> rows, IReadOnlyList<ReadOnlyMemory<byte>> tuples)
    {
        var page = new MsgPackWriter();
        foreach (int row in rows)
        {
            page.WriteRaw(tuples[row].Span);
        }

        Place place = PlaceOf(owner, needsView: false);
        place.CountWrites(rows.Count);
        return place.AskAsync(async branch =>
        {
            BranchAnswer answer = await branch.WriteAllAsync(BranchWrite.Insert, table.SpaceId, page.WrittenMemory).ConfigureAwait(false);
            return answer with { Tuple = answer.Tuple.ToArray() };
        });
    }
}
