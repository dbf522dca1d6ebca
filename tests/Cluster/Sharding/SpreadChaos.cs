using Picodata.Core;
using Picodata.Harness.Disk;
using Picodata.Harness.Histories;
using Picodata.Harness.Scheduling;
using Picodata.Sql;

namespace Picodata.ClusterUnit.Sharding;

/// <summary>Clients of a <see cref="SpreadBank"/> at work while lines break, calls are lost, owners and the coordinator lose their power, and buckets move. Under a <see cref="Scheduler"/>, one seed gives one run.</summary>
internal sealed class SpreadChaos(SpreadBank bank, SpreadLists lists, SpreadCuts cuts, SpreadSchema schema, int seed, bool staysOld)
{
    private const int Payers = 2, ListClients = 4, DirectClients = 3, BlockClients = 3, DirectPayers = 2;

    /// <summary>Between troubles, at most.</summary>
    private const int MostPause = 8;

    private const int CallsForOneLost = 40, MoveTries = 3, LastMoveTries = 10;

    private readonly Random random = new(seed);
    private readonly SpreadBulk bulk = new(bank);
    private readonly SpreadSequences sequences = new(bank);
    private readonly SpreadCopies copies = new(bank);
    private readonly SpreadStaleReads stale = new(bank);
    private int moves;

    public static async Task<ChaosCounts> RunAsync(int seed, ChaosOptions options)
    {
        if (options.PlantedBug is { } bug)
            typeof(Picodata.Sharding.PlantedBugs).GetProperty(bug)!.SetValue(null, true);

        // Every fourth run begins in a rolling upgrade, which ends under load. A cluster never goes back.
        SpreadBank bank = await SpreadBank.StartAsync(
            seed, options.IsReplicated, hasNorth: true, beforeSpreading: seed % 3 == 0 ? BackUpAsync : null,
            isUpgraded: seed % 4 != 0 && !options.StaysOld);
        await (seed % 3 == 0 ? Task.CompletedTask : BackUpAsync(bank));
        bank.Calls.Passes = _ => Task.FromResult(Surroundings.Chance.Next(CallsForOneLost) != 0);
        bank.Calls.BeforeBranchCall = () =>
            Surroundings.Chance.Next(CallsForOneLost * 5) == 0 ? throw new IOException("the line was cut") : SpreadBank.PauseAsync();
        var lists = new SpreadLists(bank);
        var schema = new SpreadSchema(bank, lists.History.Now);
        await using var standby = new BankStandby(bank.Backups);
        var cuts = new SpreadCuts(bank, lists, schema, standby);
        var chaos = new SpreadChaos(bank, lists, cuts, schema, seed, options.StaysOld);
        for (int round = 0; round < options.Rounds; round++)
            await chaos.RunRoundAsync(round);
        await Leftovers.CheckAsync(bank, $"seed {seed}");
        await bank.DisposeAsync(); // not behind a failure: somebody may be at work there still, and would read memory that is freed
        int acknowledged = bank.Acknowledged + lists.History.Transactions.Count(transaction => transaction.End == TransactionEnd.Committed);
        return new ChaosCounts(
            acknowledged, bank.DirectStatements, lists.Blocks.Direct, bank.WideBlocks, lists.Blocks.Adopted, chaos.moves, cuts.Restored,
            chaos.bulk.Committed, cuts.Points, schema.Changes, chaos.sequences.Draws, chaos.copies.Reads, chaos.stale.Reads,
            bank.Coordinated, lists.Snapshots);
    }

    /// <summary>Before the tables are spread, a backup has no parts: the places are replayed from their first rows.</summary>
    private static async Task BackUpAsync(SpreadBank bank)
    {
        for (int attempt = 1; ; attempt++)
        {
            try
            {
                await bank.Backups.BackUpAsync(new Picodata.Sharding.CutOrder(), false, () => { }, CancellationToken.None);
                return;
            }
            catch (DbException silent) when (silent.SqlState == SqlStates.ConnectionFailure && attempt < 3)
            {
                // On real time, a place counts as silent when the machine is overloaded.
            }
        }
    }

    private async Task RunRoundAsync(int round)
    {
        using CancellationTokenSource end = new(), kill = new();
        int own = ((seed * 1000) + round) * 10;
        Move last = ChooseMove();
        if (random.Next(2) == 0)
        {
            // As the mover does, this lists the keys long before most of them move. Clients write these buckets meanwhile.
            await bank.MoveAsync(last.Table, last.Place, bucket => bucket == last.Buckets[0], keepsKeys: true, MoveTries, last.Buckets);
            last = last with { Buckets = last.Buckets[1..] };
        }
        Task[] clients =
        [
            .. Enumerable.Range(0, Payers).Select(i => Task.Run(() => bank.TransferAsync(own + i, end.Token, kill.Token))),
            .. Enumerable.Range(Payers, ListClients).Select(i => Task.Run(() => lists.WorkAsync(own + i, end.Token, kill.Token))),
            Task.Run(() => cuts.WorkAsync(own + Payers + ListClients, end.Token)),
            .. Enumerable.Range(Payers + ListClients + 1, DirectClients).Select(i => Task.Run(() => lists.WorkDirectlyAsync(own + i, end.Token, kill.Token))),
            .. Enumerable.Range(1, BlockClients)
                .Select(i => Task.Run(() => lists.WorkInBlocksAsync(~(own + i) & int.MaxValue, false, end.Token, kill.Token))),
            .. Enumerable.Range(0, 2).Select(i => Task.Run(() => lists.WorkInBlocksAsync(own + i, true, end.Token, kill.Token))),
            .. Enumerable.Range(BlockClients + 1, DirectPayers).Select(i => Task.Run(() => bank.TransferDirectlyAsync(~(own + i) & int.MaxValue, end.Token))),
            Task.Run(() => bank.NoteDirectlyAsync(end.Token)),
            Task.Run(() => bulk.WorkAsync(own, end.Token, kill.Token)),
            Task.Run(() => schema.WorkAsync(own, end.Token, kill.Token)),
            .. Enumerable.Range(0, 2).Select(i => Task.Run(() => sequences.WorkAsync(own + i, setsAhead: i == 0, end.Token))),
            .. Enumerable.Range(0, 2).Select(i => Task.Run(() => copies.WorkAsync(own + i, writes: i == 0, end.Token))),
            Task.Run(() => stale.WorkAsync(own, end.Token)),
        ];
        string when = $"seed {seed}, round {round}, ";
        try
        {
            when += await SufferAsync(clients, last, end, kill) ? "a new reign" : "the same reign";
        }
        catch (Exception failure)
        {
            await end.CancelAsync();
            await kill.CancelAsync();
            throw new InvalidOperationException($"{when}clients {string.Join(' ', clients.Select(client => client.Status))}: {failure.Message}", failure);
        }
        await bank.CheckAsync(when);
        await cuts.CheckAsync(when, random);
        await lists.CheckAsync(when);
    }

    /// <summary>Troubles come, and the clients end. True when the home has a new reign.</summary>
    private async Task<bool> SufferAsync(Task[] clients, Move last, CancellationTokenSource end, CancellationTokenSource kill)
    {
        bool losesHome = random.Next(3) == 0;
        for (int trouble = random.Next(1, 4); trouble > 0; trouble--)
        {
            await Surroundings.DelayAsync(random.Next(MostPause));
            await TroubleAsync();
            bank.KnowsTickets = !staysOld;
        }
        await Surroundings.DelayAsync(random.Next(MostPause));
        if (losesHome)
            await bank.LoseHomeAsync();
        await end.CancelAsync();
        if (losesHome)
            await kill.CancelAsync();
        else
            await MoveAsync(last, LastMoveTries); // under full load few moves get their turn; this one competes with the last transactions
        await Task.WhenAll(clients).WaitAsync(TimeSpan.FromSeconds(60), Surroundings.Time);
        if (losesHome)
            await bank.BeginReignAsync(random.Next(2) == 0 ? Survival.Nothing : Survival.Everything);
        return losesHome;
    }

    private async Task TroubleAsync()
    {
        if (random.Next(3) != 0)
        {
            await random.GetItems([.. bank.Places.Values], 1)[0].SufferAsync(random);
            return;
        }
        await MoveAsync(ChooseMove(), MoveTries);
    }

    private Move ChooseMove() => new(
        random.GetItems(SpreadBank.Tables, 1)[0], [.. Enumerable.Range(random.Next(1, 20), 4)],
        random.GetItems(["home", .. bank.Places.Keys], 1)[0]);

    private async Task MoveAsync(Move move, int tries) =>
        moves += await bank.MoveAsync(move.Table, move.Place, move.Buckets.Contains, tries: tries) ? 1 : 0;

    private sealed record Move(SpreadTable Table, int[] Buckets, string Place);
}

/// <summary>The shape of a run of <see cref="SpreadChaos"/>.</summary>
/// <param name="Rounds">Each has some faults, and ends with all checks.</param>
/// <param name="IsReplicated">Each owner has a replica, which takes over from it.</param>
/// <param name="PlantedBug">It stays on for the rest of the process.</param>
/// <param name="StaysOld">The home works as it does while a member runs 0.2.0, from the first transaction to the last.</param>
internal sealed record ChaosOptions(int Rounds, bool IsReplicated = false, string? PlantedBug = null, bool StaysOld = false);

/// <summary>What runs of <see cref="SpreadChaos"/> have done.</summary>
/// <param name="Transactions">Acknowledged ones; the direct statements and blocks are among them.</param>
/// <param name="Backups">Restored ones.</param>
internal readonly record struct ChaosCounts(
    int Transactions, int DirectStatements, int DirectBlocks, int WideBlocks, int AdoptedBlocks, int Moves, int Backups,
    int BulkTransactions, int PointsInTime, int DefinitionChanges, int Draws, int CopyReads, int StaleReads, int Coordinated, int Snapshots)
{
    public static ChaosCounts operator +(ChaosCounts a, ChaosCounts b) => new(
        a.Transactions + b.Transactions, a.DirectStatements + b.DirectStatements, a.DirectBlocks + b.DirectBlocks, a.WideBlocks + b.WideBlocks,
        a.AdoptedBlocks + b.AdoptedBlocks, a.Moves + b.Moves, a.Backups + b.Backups, a.BulkTransactions + b.BulkTransactions,
        a.PointsInTime + b.PointsInTime, a.DefinitionChanges + b.DefinitionChanges, a.Draws + b.Draws, a.CopyReads + b.CopyReads,
        a.StaleReads + b.StaleReads, a.Coordinated + b.Coordinated, a.Snapshots + b.Snapshots);
}
