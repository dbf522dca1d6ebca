using System.Collections.Concurrent;
using Picodata.Core;
using Picodata.Harness.Histories;
using Picodata.Harness.Scheduling;
using Picodata.Sql;
using Picodata.Storage;
using Picodata.Storage.Files;
using Picodata.Unit.Durability;

namespace Picodata.ClusterUnit.Sharding;

/// <summary>
/// Clients of a <see cref="SpreadBank"/> that read lists and append to them, in both isolation levels, and take down what they saw. A list is a row [key, length, element...]: of a spread table, or, from <see cref="FirstWhole"/>
/// on, of one that is all at home.
/// </summary>
internal sealed class SpreadLists(SpreadBank bank)
{
    public const uint Whole = 3002;

    /// <summary>Lists from this one on are in the table that is not spread.</summary>
    public const int FirstWhole = 7;

    public static readonly SpreadTable Spread = new(TestOwner.Other, 30, [0], [0]);

    private const int Lists = 8, MostStatements = 4;

    /// <summary>Direct appends without an answer. Their clients have seen nothing, so they count only where their elements turn out to be there.</summary>
    private readonly ConcurrentQueue<(HistoryTransaction Noted, long Began, Append[] Appends)> unanswered = [];

    private int directBlocks, adoptedBlocks, snapshots;

    public History History { get; } = new();

    /// <summary>Blocks that their owners have committed, and those that the home has adopted.</summary>
    public (int Direct, int Adopted) Blocks => (directBlocks, adoptedBlocks);

    /// <summary>Blocks that have taken their snapshot at an owner.</summary>
    public int Snapshots => snapshots;

    /// <summary>Works until the end; errors are those that clients see.</summary>
    /// <param name="kill">Ends what waits for locks too, as the end of the process does.</param>
    public async Task WorkAsync(int seed, CancellationToken end, CancellationToken kill)
    {
        var chance = new Random(seed);
        while (!end.IsCancellationRequested)
        {
            IsolationLevel isolation = chance.Next(2) == 0 ? IsolationLevel.ReadCommitted : IsolationLevel.RepeatableRead;
            HistoryTransaction noted = History.Begin(isolation == IsolationLevel.RepeatableRead);
            using var client = new ListClient(bank, History, noted, isolation, kill);
            try
            {
                for (int statements = chance.Next(1, MostStatements + 1); statements > 0; statements--)
                    await RunAsync(client, chance);
                await client.CommitAsync();
                noted.Ends(TransactionEnd.Committed);
            }
            catch (DbException failure)
            {
                noted.Ends(failure.SqlState == SqlStates.StatementCompletionUnknown ? TransactionEnd.Unknown : TransactionEnd.NotCommitted);
                await Surroundings.DelayAsync(1); // as clients pause before they try again
            }
            catch (OperationCanceledException)
            {
                noted.Ends(TransactionEnd.NotCommitted);
            }
        }
    }

    /// <summary>
    /// Reads and appends by direct statements until the end, one list after the other; now and then at home. Each is begun when the one before was answered.
    /// </summary>
    public async Task WorkDirectlyAsync(int seed, CancellationToken end, CancellationToken kill)
    {
        var chance = new Random(seed);
        while (!end.IsCancellationRequested)
        {
            int key = chance.Next(1, Lists + 1);
            HistoryTransaction noted = History.Begin(isRepeatable: false);
            try
            {
                bool isDone = chance.Next(2) == 0 ? await TryCoordinatedAsync(noted, chance)
                    : key < FirstWhole ? await TryDirectlyAsync(noted, key, appends: chance.Next(2) == 0) : await AppendAtHomeAsync(noted, key, kill);
                noted.Ends(isDone ? TransactionEnd.Committed : TransactionEnd.NotCommitted);
            }
            catch (Exception failure) when (failure is DbException or OperationCanceledException)
            {
                noted.Ends(failure is DbException { SqlState: SqlStates.StatementCompletionUnknown } ? TransactionEnd.Unknown : TransactionEnd.NotCommitted);
            }

            await Surroundings.DelayAsync(chance.Next(16) == 0 ? 1 : 0);
        }
    }

    /// <summary>Runs direct blocks until the end.</summary>
    public async Task WorkInBlocksAsync(int seed, bool isRepeatable, CancellationToken end, CancellationToken kill)
    {
        var chance = new Random(seed);
        while (!end.IsCancellationRequested)
        {
            HistoryTransaction noted = History.Begin(isRepeatable);
            try
            {
                await RunBlockAsync(noted, chance, kill);
                noted.Ends(TransactionEnd.Committed);
            }
            catch (Exception failure) when (failure is DbException or OperationCanceledException)
            {
                noted.Ends(failure is DbException { SqlState: SqlStates.StatementCompletionUnknown } ? TransactionEnd.Unknown : TransactionEnd.NotCommitted);
                await Surroundings.DelayAsync(1);
            }
        }
    }

    /// <summary>Everybody has stopped and all places are there: what the clients saw must fit together.</summary>
    public async Task CheckAsync(string when)
    {
        Dictionary<long, IReadOnlyList<long>> last = Enumerable.Range(1, Lists).ToDictionary(key => (long)key, _ => (IReadOnlyList<long>)[]);
        foreach (SeenList list in await bank.ReadAsync(when, Spread, ReadAll))
            last[list.Key] = list.List;
        while (unanswered.TryDequeue(out (HistoryTransaction Noted, long Began, Append[] Appends) direct))
        {
            if (direct.Appends.Any(append => last[append.Key].Contains(append.Element)))
                direct.Noted.Note(direct.Began, [], direct.Appends);
        }
        IReadOnlyList<HistoryAnomaly> anomalies = HistoryChecker.Check(History, last);
        if (anomalies.Count > 0)
            throw new BrokenHistoryException($"{when}: {string.Join("\n", anomalies.Take(3))}");
    }

    public static List<SeenList> ReadAll(Transaction home, IShardedTransaction sharded)
    {
        var lists = new List<SeenList>();
        foreach (IndexCursor rows in (IndexCursor[])[sharded.OpenCursor(Spread, 0, KeyRange.All, descending: false), home.OpenCursor(Whole, 0, KeyRange.All, descending: false)])
        {
            using (rows)
            {
                while (rows.MoveNext())
                    lists.Add(Read(rows.Current));
            }
        }
        return lists;
    }

    /// <summary>A list that has no row is one without elements.</summary>
    public static List<SeenList> WithEmpty(List<SeenList> seen) => [.. seen, .. Enumerable.Range(1, Lists).Select(key => (long)key).Except(seen.Select(list => list.Key)).Select(key => new SeenList(key, []))];

    public static SeenList Read(ReadOnlySpan<byte> row)
    {
        var reader = new MsgPackReader(row);
        reader.ReadArrayHead();
        long key = reader.ReadInt64();
        long[] list = new long[reader.ReadInt64()];
        for (int i = 0; i < list.Length; i++)
            list[i] = reader.ReadInt64();
        return new SeenList(key, list);
    }

    private async Task<bool> AppendAtHomeAsync(HistoryTransaction noted, long key, CancellationToken kill)
    {
        using var client = new ListClient(bank, History, noted, IsolationLevel.ReadCommitted, kill);
        await client.AppendWholeAsync(key);
        await client.CommitAsync();
        return true;
    }

    private async Task<bool> TryDirectlyAsync(HistoryTransaction noted, long key, bool appends)
    {
        (long began, var statement) = (History.Now(), new ListStatement(key, appends ? noted.NextElement() : null));
        noted.Commits();
        try
        {
            if (!await bank.TryDirectlyAsync(Spread, key, statement.Run))
            {
                return false;
            }
        }
        catch (DbException) when (appends)
        {
            unanswered.Enqueue((noted, began, [.. statement.Appends]));
            throw;
        }

        noted.Note(began, statement.Reads, statement.Appends);
        return true;
    }

    private async Task<bool> TryCoordinatedAsync(HistoryTransaction noted, Random chance)
    {
        (long began, var statement) = (History.Now(), new SeveralLists(noted, chance));
        noted.Commits();
        try
        {
            if (!await bank.TryCoordinateAsync(bank.AnyOwner(chance), statement.Step))
            {
                return false;
            }
        }
        catch (DbException)
        {
            unanswered.Enqueue((noted, began, [.. statement.Appends]));
            throw;
        }

        noted.Note(began, statement.Reads, statement.Appends);
        return true;
    }

    private async Task<bool> TryStepAsync(TestBlock block, HistoryTransaction noted, long key, Random chance)
    {
        (long began, bool losesAnswer) = (History.Now(), chance.Next(40) == 0);
        if (chance.Next(3) == 0)
        {
            var several = new SeveralLists(noted, chance);
            return await block.TryCoordinateAsync(bank.AnyOwner(chance), several.Step, losesAnswer) && Note(several.Reads, several.Appends);
        }

        var statement = new ListStatement(key, (chance.Next(3) == 0) != noted.IsRepeatable ? null : noted.NextElement());
        return await block.TryRunAsync(key < FirstWhole ? Spread : null, key, statement.Run, losesAnswer)
            && Note(statement.Reads, statement.Appends);

        bool Note(IReadOnlyList<SeenList> reads, IReadOnlyList<Append> appends)
        {
            noted.Note(began, reads, appends);
            return true;
        }
    }

    /// <summary>Appends for a transaction that never commits, and rolls back to a savepoint. Some owners do not hear of that.</summary>
    private async Task<bool> TryRollBackStepAsync(TestBlock block, Random chance)
    {
        HistoryTransaction undone = History.Begin(isRepeatable: false);
        KeyValuePair<string, int>[] savepoint = block.Savepoint();
        var statement = new SeveralLists(undone, chance);
        bool isKept = await block.TryCoordinateAsync(bank.AnyOwner(chance), statement.Step);
        undone.Ends(TransactionEnd.NotCommitted);
        await block.RollbackToAsync(savepoint, isHeard: () => chance.Next(8) != 0);
        return isKept;
    }

    /// <summary>What its owners do not run or commit goes on at home.</summary>
    private async Task RunBlockAsync(HistoryTransaction noted, Random chance, CancellationToken kill)
    {
        using var block = new TestBlock(bank) { Snapshot = noted.IsRepeatable ? new TestSnapshot() : null };
        int left = chance.Next(1, MostStatements + 1);
        for (long key = chance.Next(1, Lists + 1); left > 0; left--, key = chance.Next(4) != 0 ? chance.Next(1, Lists + 1) : key)
        {
            // A history knows no snapshot that is older than its transaction's first statement.
            bool rollsBack = chance.Next(6) == 0 && block.Snapshot is not { Cut: null };
            if ((rollsBack && !await TryRollBackStepAsync(block, chance)) || !await TryStepAsync(block, noted, key, chance))
                break;
            await Surroundings.DelayAsync(chance.Next(300) == 0 ? SpreadBank.ShortFailover.TotalMilliseconds * chance.NextDouble() * 4 : 0, kill);
        }
        if (block.Snapshot is { Cut: null })
            throw new DbException(SqlStates.SerializationFailure, "other clients cover the transactions that begin at the home");
        Interlocked.Add(ref snapshots, noted.IsRepeatable ? 1 : 0);
        noted.Commits();
        if (left == 0 && chance.Next(4) != 0 && await bank.TryCommitAsync(block))
        {
            Interlocked.Increment(ref directBlocks);
            return;
        }
        IsolationLevel isolation = noted.IsRepeatable ? IsolationLevel.RepeatableRead : IsolationLevel.ReadCommitted;
        using var client = new ListClient(bank, History, noted, isolation, kill, block);
        await client.TakeOverAsync();
        Interlocked.Add(ref adoptedBlocks, Math.Min(block.Owners, 1));
        for (; left > 0; left--)
            await RunAsync(client, chance);
        await client.CommitAsync();
    }

    /// <summary>One statement for each list: what is seen in one place must not be missing in the next.</summary>
    private static async Task ReadEachAsync(ListClient client)
    {
        for (int key = 1; key < FirstWhole; key++)
            await client.ReadAsync(key);
    }

    private static Task RunAsync(ListClient client, Random chance)
    {
        int key = chance.Next(1, Lists + 1);
        return chance.Next(8) switch
        {
            0 => key < FirstWhole ? client.ReadAsync(key) : client.ReadWholeAsync(key),
            1 => ReadEachAsync(client),
            2 or 3 => client.ReadAllAsync(),
            4 => client.AppendToSomeAsync(key),
            _ => key < FirstWhole ? client.AppendAsync(key) : client.AppendWholeAsync(key),
        };
    }
}

/// <summary>What clients saw does not fit the promised isolation.</summary>
public sealed class BrokenHistoryException(string message) : Exception(message);
