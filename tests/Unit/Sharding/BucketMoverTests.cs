using Microsoft.Extensions.Logging.Abstractions;
using Picodata.Core;
using Picodata.Harness;
using Picodata.Sharding;
using Picodata.Sql;
using Xunit;

namespace Picodata.Unit.Sharding;

/// <summary>Rows come to where they are wanted, whatever fails on the way, and the cluster is told only what is true.</summary>
public sealed class BucketMoverTests
{
    private const int Buckets = 300;

    [Theory]
    [InlineData(0)]
    [InlineData(30)]
    public async Task All_tables_get_there_and_nothing_moves_that_need_not(int failuresPercent)
    {
        for (int seed = 0; seed < 50; seed++)
        {
            var world = new World(seed, failuresPercent);
            var mover = new BucketMover(world, world, world.Time, NullLogger.Instance);
            int steps = 0;
            while (!world.IsDone)
            {
                Assert.True(++steps < 3000, $"seed {seed}: not done");
                TimeSpan rest = await mover.StepAsync(CancellationToken.None);
                world.Time.Advance(rest);
                if (steps % 50 == 0 && steps < 200)
                {
                    world.ChangeMind();
                }
            }
        }
    }

    /// <summary>Finding rows takes a look at the whole table, and keeps nobody out: it must not make moves smaller, or a large table is never through.</summary>
    [Fact]
    public async Task A_table_that_takes_long_to_look_through_is_moved_in_as_few_steps()
    {
        var world = new World(1, 0) { Look = TimeSpan.FromSeconds(1) };
        var mover = new BucketMover(world, world, world.Time, NullLogger.Instance);
        int steps = 0;
        for (; !world.IsDone; steps++)
        {
            Assert.True(steps < 200, "not done");
            world.Time.Advance(await mover.StepAsync(CancellationToken.None));
        }
    }

    [Theory]
    [InlineData(1)]
    [InlineData(3)]
    public async Task Moves_that_do_not_fit_get_smaller(int mostBuckets)
    {
        var world = new World(1, 0) { MostBuckets = mostBuckets };
        var mover = new BucketMover(world, world, world.Time, NullLogger.Instance);
        for (int steps = 0; !world.IsDone; steps++)
        {
            Assert.True(steps < 10_000, "not done");
            world.Time.Advance(await mover.StepAsync(CancellationToken.None));
        }
    }

    [Fact]
    public async Task What_keeps_a_note_out_of_the_catalog_is_an_obstacle_until_a_note_gets_in()
    {
        var world = new World(1, 0) { NoteObstacle = "a transaction is open" };
        var mover = new BucketMover(world, world, world.Time, NullLogger.Instance);
        while (!world.IsDone)
        {
            world.Time.Advance(await mover.StepAsync(CancellationToken.None));
        }

        Assert.Equal(["a transaction is open"], mover.Obstacles);
        world.NoteObstacle = null;
        await mover.StepAsync(CancellationToken.None);
        Assert.Empty(mover.Obstacles);
    }

    /// <summary>An estimate asks the table's owners.</summary>
    [Fact]
    public async Task Tables_that_are_in_their_place_are_not_estimated()
    {
        var world = new World(1, 0);
        var mover = new BucketMover(world, world, world.Time, NullLogger.Instance);
        while (!world.IsDone)
        {
            world.Time.Advance(await mover.StepAsync(CancellationToken.None));
        }

        int before = world.Estimates;
        await mover.StepAsync(CancellationToken.None);
        Assert.Equal(before, world.Estimates);
    }

    [Fact]
    public async Task Nothing_moves_while_nothing_is_wanted()
    {
        var world = new World(1, 0) { Places = [] };
        await new BucketMover(world, world, world.Time, NullLogger.Instance).StepAsync(CancellationToken.None);
        Assert.Equal(0, world.Moves);
    }

    /// <summary>Rows of a tier that came to the home leave it though nobody lets buckets be spread, and those that have their place stay there.</summary>
    [Fact]
    public async Task What_is_not_at_the_home_can_be_left_where_it_is()
    {
        var world = new World(1, 0) { Places = [new(1, 100, "b"), new(101, 300, "c")], OnlyFrom = "a" };
        var mover = new BucketMover(world, world, world.Time, NullLogger.Instance);
        await UntilDoneAsync();
        world.Places = [new(1, 200, "b"), new(201, 300, "c")];
        int moves = world.Moves;
        for (int step = 0; step < 10; step++)
        {
            world.Time.Advance(await mover.StepAsync(CancellationToken.None));
        }

        Assert.Equal(moves, world.Moves);
        Assert.Equal([new(1, 100, "b"), new(201, 300, "c")], world.Noted);
        world.OnlyFrom = null;
        await UntilDoneAsync();

        async Task UntilDoneAsync()
        {
            for (int steps = 0; !world.IsDone; steps++)
            {
                Assert.True(steps < 1000, "not done");
                world.Time.Advance(await mover.StepAsync(CancellationToken.None));
            }
        }
    }

    [Theory]
    [InlineData(true)]
    [InlineData(false)]
    public async Task A_placed_table_goes_to_its_replicaset_whatever_becomes_of_its_tier(bool rebalances)
    {
        var world = new World(1, 30);
        world.Places = rebalances ? world.Places : [];
        world.Place(1001, "c");
        var mover = new BucketMover(world, world, world.Time, NullLogger.Instance);
        for (int steps = 0; rebalances ? !world.IsDone : !world.IsThere(world.Tables[1]); steps++)
        {
            Assert.True(steps < 1000, "not done");
            world.Time.Advance(await mover.StepAsync(CancellationToken.None));
        }

        Assert.Equal([(Buckets, "c")], world.RangesOf(world.Tables[1]));
        Assert.Equal(["c"], world.ClaimedAt);
    }

    [Fact]
    public async Task A_placement_that_cannot_be_met_is_one_obstacle_until_it_is_changed()
    {
        var world = new World(1, 0) { Places = [] };
        world.Place(1000, "gone");
        world.Place(1001, "gone");
        var mover = new BucketMover(world, world, world.Time, NullLogger.Instance);
        await mover.StepAsync(CancellationToken.None);
        Assert.Equal(0, world.Moves);
        Assert.StartsWith("tables that are placed at gone stay where they are: there is no gone", Assert.Single(mover.Obstacles));

        world.Place(1000, null);
        world.Place(1001, null);
        await mover.StepAsync(CancellationToken.None);
        Assert.Empty(mover.Obstacles);
    }

    [Fact]
    public async Task A_table_that_is_written_to_for_long_holds_no_other_up()
    {
        var world = new World(1, 0) { Busy = 1000 };
        var mover = new BucketMover(world, world, world.Time, NullLogger.Instance);
        for (int i = 0; i < 200; i++)
        {
            await mover.StepAsync(CancellationToken.None);
        }

        Assert.False(world.IsDone);
        Assert.All(world.Tables.Skip(1), table => Assert.True(world.IsThere(table)));
        Assert.Empty(world.Noted);
        Assert.InRange(world.Refusals, 1, 10);
        Assert.NotEmpty(mover.Obstacles);
        Assert.All(
            mover.Obstacles, why => Assert.Matches("^buckets of table 1000 cannot move from a to [bc]: somebody writes for long$", why));
    }

    /// <summary>Tables, maps and moves in memory, and the cluster's word about them.</summary>
    private sealed class World : IMovableRows, IBucketPlan
    {
        private static readonly string[] Owners = ["a", "b", "c"];

        private readonly Random chance;
        private readonly int failures;
        private readonly Dictionary<uint, string[]> places = [];

        public World(int seed, int failuresPercent)
        {
            chance = new Random(seed);
            failures = failuresPercent;
            Tables = [.. Enumerable.Range(1000, 4).Select(id => new SpreadTable((uint)id, Buckets, [0], [0]))];
            foreach (SpreadTable table in Tables)
            {
                places[table.SpaceId] = [.. Enumerable.Repeat("a", Buckets)];
            }

            Places = Plan();
        }

        public Clock Time { get; } = new();

        public IReadOnlyList<SpreadTable> Tables { get; private set; }

        public bool HasPlacements => Tables.Any(table => table.Replicaset is not null);

        public bool HasOtherHolders => false;

        /// <summary>The replicasets that were claimed for placed tables.</summary>
        public HashSet<string> ClaimedAt { get; } = [];

        public void Place(uint space, string? replicaset) =>
            Tables = [.. Tables.Select(table => table.SpaceId == space ? table with { Replicaset = replicaset } : table)];

        public DbException? WhyNotAt(string replicaset) =>
            Owners.Contains(replicaset) ? null : new DbException(SqlStates.UndefinedObject, $"there is no {replicaset}");

        public bool IsClaimedAt(string replicaset) => ClaimedAt.Contains(replicaset);

        public ValueTask ClaimAtAsync(string replicaset, CancellationToken cancel)
        {
            ClaimedAt.Add(replicaset);
            return default;
        }

        public IReadOnlyList<BucketRange> Places { get; set; }

        /// <summary>Not null: only what is there is to be moved.</summary>
        public string? OnlyFrom { get; set; }

        public IReadOnlyDictionary<string, TierBuckets> Wanted => Places.Count == 0 ? new Dictionary<string, TierBuckets>() : new() { [""] = new TierBuckets(Places, OnlyFrom) };

        public Task Changed => Task.CompletedTask;

        /// <summary>A table whose writers never end.</summary>
        public uint Busy { get; init; }

        /// <summary>What it takes to find rows, however few.</summary>
        public TimeSpan Look { get; init; }

        public int MostBuckets { get; init; } = int.MaxValue;

        public int Moves { get; private set; }

        public int Refusals { get; private set; }

        public IReadOnlyList<BucketRange> Noted { get; private set; } = [];

        public bool IsDone => Tables.All(IsThere) && Noted.Sum(range => range.Last - range.First + 1) == Buckets;

        public void ChangeMind() => (Places, Noted) = (Plan(), []);

        public bool IsThere(SpreadTable table) => PlacesOf(table).All(range => places[table.SpaceId][(range.First - 1)..range.Last].All(owner => owner == range.Owner));

        public IReadOnlyList<(int Last, string Owner)> RangesOf(SpreadTable table)
        {
            string[] owners = places[table.SpaceId];
            return [.. Enumerable.Range(1, Buckets).Where(last => last == Buckets || owners[last] != owners[last - 1]).Select(last => (last, owners[last - 1]))];
        }

        public int Estimates { get; private set; }

        public long EstimateRows(SpreadTable table)
        {
            Estimates++;
            return table.SpaceId % 2 == 0 ? 0 : 100 * Buckets;
        }

        public Task<MovedBuckets> MoveAsync(SpreadTable table, IReadOnlyCollection<int> buckets, IEnumerable<int> next, string to, CancellationToken cancel)
        {
            Assert.Subset(next.ToHashSet(), buckets.ToHashSet());
            Assert.NotEmpty(buckets);
            Assert.True(table.Replicaset is null ? IsClaimed : IsClaimedAt(to));
            Assert.Single(buckets.Select(bucket => places[table.SpaceId][bucket - 1]).Distinct());
            Assert.All(buckets, bucket => Assert.True(places[table.SpaceId][bucket - 1] != to && PlacesOf(table).Single(range => range.First <= bucket && bucket <= range.Last).Owner == to));
            if (buckets.Count > MostBuckets)
            {
                throw new DbException(SqlStates.OutOfMemory, "the rows do not fit");
            }

            if (table.SpaceId == Busy || chance.Next(100) < failures)
            {
                Refusals++;
                throw new DbException(SqlStates.LockNotAvailable, "somebody writes for long");
            }

            Moves++;
            foreach (int bucket in buckets)
            {
                places[table.SpaceId][bucket - 1] = to;
            }

            TimeSpan keptOut = TimeSpan.FromMilliseconds(5 + buckets.Count);
            Time.Advance(Look + keptOut);
            return Task.FromResult(new MovedBuckets(table.SpaceId % 2 == 0 ? 0 : 100L * buckets.Count, keptOut));
        }

        public void EndMoves()
        {
        }

        public bool IsClaimed { get; private set; }

        public string? NoteObstacle { get; set; }

        public IReadOnlyList<BucketRange> PlacesIn(string tier) => Places;

        public ValueTask ClaimAsync(string tier, CancellationToken cancel)
        {
            IsClaimed = true;
            return default;
        }

        public ValueTask<string?> NoteAsync(IReadOnlyDictionary<string, IReadOnlyList<BucketRange>> tiers, CancellationToken cancel)
        {
            IReadOnlyList<BucketRange> arrived = tiers.GetValueOrDefault("") ?? [];
            SpreadTable[] spread = [.. Tables.Where(table => table.Replicaset is null)];
            Assert.All(arrived, range => Assert.All(spread, table => Assert.All(places[table.SpaceId][(range.First - 1)..range.Last], owner => Assert.Equal(range.Owner, owner))));
            Noted = arrived;
            return new(NoteObstacle);
        }

        private IReadOnlyList<BucketRange> PlacesOf(SpreadTable table) =>
            table.Replicaset is { } placed ? [new(1, Buckets, placed)] : Places;

        private List<BucketRange> Plan()
        {
            int one = chance.Next(1, Buckets - 1), two = chance.Next(one + 1, Buckets);
            return [new(1, one, Owners[chance.Next(3)]), new(one + 1, two, Owners[chance.Next(3)]), new(two + 1, Buckets, Owners[chance.Next(3)])];
        }
    }

    private sealed class Clock : TimeProvider
    {
        private long now = 1;

        public override long TimestampFrequency => TimeSpan.TicksPerSecond;

        public override long GetTimestamp() => now;

        public void Advance(TimeSpan by) => now += by.Ticks;
    }
}
