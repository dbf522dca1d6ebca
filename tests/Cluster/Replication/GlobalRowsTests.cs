using Microsoft.Extensions.Logging;
using Picodata.Core;
using Picodata.Harness.Disk;
using Picodata.Peers;
using Picodata.Replication;
using Picodata.Storage;
using Picodata.Storage.Files;
using Picodata.Unit.Durability;
using Xunit;

namespace Picodata.ClusterUnit.Replication;

/// <summary>Invariants G1 to G5 of docs/internals/global-rows.md between two replicasets in one process.</summary>
[Collection(nameof(Picodata.ClusterUnit.Replication))]
public sealed class GlobalRowsTests
{
    private const uint Global = 3000, Sharded = 3001;

    [Fact]
    public async Task G1_What_the_home_could_still_take_back_does_not_leave_it()
    {
        await using TestReplicaset home = await TestReplicaset.StartAsync(2), other = await TestReplicaset.StartAsync(1);
        await using var following = new Following(home, other);
        Tables.Prepare(home["a"].Database);
        await home["a"].Database.WaitDurableAsync(Tables.Create(home["a"].Database, Global, isGlobal: true), CancellationToken.None);
        await following.WaitCurrentAsync(); // an image would wait for what is about to stand still
        home.Authority.IsReachable = false;
        home["b"].Outgoing.IsStalled = true;
        long number = home["a"].Put(1, 1);
        await home["a"].Database.WaitSyncedAsync(number, CancellationToken.None);
        await following.WaitCurrentAsync();
        Assert.Empty(TestTables.Read(other["a"].Database, Global));
        home["b"].Outgoing.IsStalled = false;
        await home["a"].Database.WaitDurableAsync(number, CancellationToken.None);
        await following.WaitCurrentAsync();
        Assert.Equal([new(1, 1)], TestTables.Read(other["a"].Database, Global));
    }

    [Fact]
    public async Task G1_A_truncate_waits_for_the_replicas_of_an_asynchronous_home()
    {
        await using TestReplicaset home = await TestReplicaset.StartAsync(2, options: name => TestReplicaset.Default(name) with { IsAsync = true });
        await using TestReplicaset other = await TestReplicaset.StartAsync(1);
        await using var following = new Following(home, other);
        (Database source, Database owner) = (home["a"].Database, other["a"].Database);
        Tables.Prepare(source);
        await source.WaitDurableAsync(Tables.Create(source, Sharded, isGlobal: false), CancellationToken.None);
        await following.WaitCurrentAsync();
        Commit(owner, transaction => TestTables.Put(transaction, Sharded, 1, 1));
        home["b"].Outgoing.IsStalled = true;

        await source.WaitDurableAsync(Commit(source, transaction => TestTables.Truncate(transaction, Sharded)), CancellationToken.None);

        // The replica does not answer, so the TRUNCATE may leave the home only when that has given the replica up.
        await Poll.UntilAsync(() => TestTables.Read(owner, Sharded).Count == 0);
        Assert.DoesNotContain("b", home.Authority.Current.InSync);
    }

    [Theory]
    [InlineData("sql:type:1")]
    [InlineData("pico:shards:1")]
    public async Task G1_Types_and_maps_wait_for_the_replicas_of_an_asynchronous_home(string name)
    {
        await using TestReplicaset home = await TestReplicaset.StartAsync(2, options: name => TestReplicaset.Default(name) with { IsAsync = true });
        await using TestReplicaset other = await TestReplicaset.StartAsync(1);
        await using var following = new Following(home, other);
        Database source = home["a"].Database;
        Tables.Prepare(source);
        await following.WaitCurrentAsync();
        home["b"].Outgoing.IsStalled = true;
        byte[] row = [0x95, .. SystemSpaces.SchemaKey(name).AsSpan(1), 0, 0, 0, 0];

        await source.WaitDurableAsync(Commit(source, writer => TestTables.Done(writer.Insert(SystemSpaces.Schema, row))), CancellationToken.None);

        await following.WaitCurrentAsync();
        Assert.DoesNotContain("b", home.Authority.Current.InSync);
    }

    [Fact]
    public async Task A_definition_that_a_full_disk_took_back_does_not_count_as_reached()
    {
        await using TestReplicaset home = await TestReplicaset.StartAsync(1), other = await TestReplicaset.StartAsync(1);
        await using var following = new Following(home, other);
        (Database source, Database owner) = (home["a"].Database, other["a"].Database);
        Tables.Prepare(source);
        await following.WaitCurrentAsync();
        other["a"].Disk.Faults = operation =>
            operation.Kind == DiskOperationKind.Write && operation.Path.EndsWith(".xlog", StringComparison.Ordinal) ? DiskFault.Full : DiskFault.None;
        await source.WaitDurableAsync(Tables.Create(source, Sharded, isGlobal: false), CancellationToken.None);

        await Poll.UntilAsync(() => owner.LogStatistics.TakenBack > 0, "the refusal");

        Assert.InRange(following.Follower.HomeLsn, 0, source.LogLsn - 1);
        other["a"].Disk.Faults = null;
        await following.WaitCurrentAsync();
        Assert.NotNull(owner.Schema.Space(Sharded));
    }

    [Fact]
    public async Task A_position_of_an_earlier_term_does_not_stand_for_one_of_a_later_term()
    {
        await using TestReplicaset home = await TestReplicaset.StartAsync(1), other = await TestReplicaset.StartAsync(1);
        await using var following = new Following(home, other);
        Tables.Prepare(home["a"].Database);
        await following.WaitCurrentAsync();
        Task later = Task.CompletedTask;

        await following.PauseAsync(async () =>
        {
            long lsn = following.Follower.HomeLsn;
            Assert.True(following.Follower.WaitForAsync(new GlobalPosition(1, lsn), CancellationToken.None).AsTask().IsCompletedSuccessfully);
            await home.PromoteAsync("a", "a");
            later = following.Follower.WaitForAsync(new GlobalPosition(2, lsn), CancellationToken.None).AsTask();
            Assert.False(later.IsCompleted);
        });

        await later;
    }

    [Fact]
    public async Task An_image_that_does_not_fit_is_reported_and_asked_for_ever_more_rarely()
    {
        await using TestReplicaset home = await TestReplicaset.StartAsync(1), other = await TestReplicaset.StartAsync(1);
        await using var following = new Following(home, other);
        (Database source, Database owner) = (home["a"].Database, other["a"].Database);
        Tables.Prepare(source);
        await source.WaitDurableAsync(Tables.Create(source, Sharded, isGlobal: false), CancellationToken.None);
        await following.WaitCurrentAsync();
        Commit(owner, transaction => Array.ForEach([1, 2], key => TestTables.Put(transaction, Sharded, key, 7)));

        // The owner's rows break the new unique index.
        Commit(source, transaction => TestTables.CreateSecondary(transaction, Sharded, isUnique: true));
        await Poll.UntilAsync(() => following.Warnings.Count >= 3);

        (long At, string Text)[] warnings = [.. following.Warnings];
        Assert.Contains("cannot be applied here", warnings[0].Text, StringComparison.Ordinal);
        Assert.InRange(warnings[2].At - warnings[0].At, 280, long.MaxValue);
        Commit(owner, transaction => TestTables.Remove(transaction, Sharded, 2));
        await following.WaitCurrentAsync();
        Assert.Equal(2, owner.Schema.Space(Sharded)!.Indexes.Count);
    }

    [Fact]
    public async Task An_image_over_the_limit_of_a_commit_is_reported_and_followed_by_a_pause()
    {
        const int Rows = 66_000; // Only a commit that may exceed 4 MiB is measured, and a row counts as 64 bytes or more.
        await using TestReplicaset home = await TestReplicaset.StartAsync(1), other = await TestReplicaset.StartAsync(1);
        (Database source, Database owner) = (home["a"].Database, other["a"].Database);
        Tables.Prepare(source);
        Tables.Create(source, Global, isGlobal: true);
        await source.WaitDurableAsync(Commit(source, Fill), CancellationToken.None);
        owner.Engine.Room.LongestCommit = 100_000;

        await using var following = new Following(home, other);
        await Poll.UntilAsync(() => !following.Warnings.IsEmpty);

        Assert.Contains("next attempt is in 0.1 s: transaction is too large", following.Warnings.First().Text, StringComparison.Ordinal);

        static void Fill(Transaction transaction) =>
            Enumerable.Range(1, Rows).ToList().ForEach(key => TestTables.Put(transaction, Global, key, key));
    }

    [Fact]
    public async Task The_rows_of_a_sharded_table_that_is_dropped_again_stay_at_the_home()
    {
        await using TestReplicaset home = await TestReplicaset.StartAsync(1), other = await TestReplicaset.StartAsync(1);
        await using var following = new Following(home, other);
        (Database source, Database owner) = (home["a"].Database, other["a"].Database);
        Tables.Prepare(source);
        await source.WaitDurableAsync(Tables.Create(source, Global, isGlobal: true), CancellationToken.None);
        await following.WaitCurrentAsync();
        long before = owner.LogLsn;

        await source.WaitDurableAsync(Commit(source, Stage), CancellationToken.None);
        await following.WaitCurrentAsync();

        Assert.InRange(owner.LogLsn - before, 1, 20);
        Assert.Equal([new(1, 1)], TestTables.Read(owner, Global));

        static void Stage(Transaction transaction)
        {
            Tables.Create(transaction, Sharded, isGlobal: false);
            Enumerable.Range(1, 100).ToList().ForEach(key => TestTables.Put(transaction, Sharded, key, key));
            TestTables.Put(transaction, Global, 1, 1);
            TestTables.Drop(transaction, Sharded);
        }
    }

    [Theory]
    [InlineData(false)]
    [InlineData(true)]
    public async Task Definitions_wait_for_a_prepared_part_of_their_transaction(bool comeInImage)
    {
        await using TestReplicaset home = await TestReplicaset.StartAsync(
            1, options: name => TestReplicaset.Default(name) with { RingBytes = 1, MostRowsBehind = comeInImage ? 1 : 1000 });
        await using TestReplicaset other = await TestReplicaset.StartAsync(1);
        await using var following = new Following(home, other);
        (Database source, Database owner, Guid part) = (home["a"].Database, other["a"].Database, Guid.NewGuid());
        Tables.Prepare(source);
        await source.WaitDurableAsync(Tables.Create(source, Sharded, isGlobal: false), CancellationToken.None);
        await following.WaitCurrentAsync();
        using Transaction branch = owner.BeginTransaction(IsolationLevel.ReadCommitted, readOnly: false);
        branch.BeginStatement();
        TestTables.Done(branch.Insert(Sharded, TestTables.Tuple(1, 1)));
        branch.Prepare(part, precedesDefinitions: true);
        int images = following.Images;
        await following.PauseAsync(async () =>
        {
            // The home keeps its newest batch in memory until it notices the pause, so one commit might need no image.
            await source.WaitDurableAsync(Tables.Create(source, Sharded + 1, isGlobal: false), CancellationToken.None);
            await source.WaitDurableAsync(Tables.Create(source, Global, isGlobal: true), CancellationToken.None);
        });

        Task current = following.WaitCurrentAsync();
        await Assert.ThrowsAsync<TimeoutException>(() => current.WaitAsync(TimeSpan.FromMilliseconds(300)));
        Assert.Null(owner.Schema.Space(Global));
        owner.EndPrepared(part, commits: true);

        await current;
        Assert.NotNull(owner.Schema.Space(Global));
        Assert.Equal(comeInImage, following.Images > images);
    }

    [Fact]
    public async Task G5_Nobody_calls_rows_current_while_another_could_be_primary()
    {
        bool hasLease = true;
        await using TestReplicaset home = await TestReplicaset.StartAsync(1, options: name => TestReplicaset.Default(name) with { MayAcknowledge = () => Volatile.Read(ref hasLease) });
        await using TestReplicaset other = await TestReplicaset.StartAsync(1);
        await using var following = new Following(home, other);
        Tables.Prepare(home["a"].Database);
        await following.WaitCurrentAsync();
        Volatile.Write(ref hasLease, false);
        Task current = following.Follower.WaitCurrentAsync(CancellationToken.None).AsTask();
        await Assert.ThrowsAsync<TimeoutException>(() => current.WaitAsync(TimeSpan.FromMilliseconds(300)));
        Volatile.Write(ref hasLease, true);
        await current.WaitAsync(TimeSpan.FromSeconds(10));
    }

    /// <summary>The rows came and went before the question, and nothing new follows from home.</summary>
    [Fact]
    public async Task G5_Rows_that_a_full_disk_took_back_come_again_before_anything_is_called_current()
    {
        await using TestReplicaset home = await TestReplicaset.StartAsync(1), other = await TestReplicaset.StartAsync(1);
        await using var following = new Following(home, other);
        Tables.Prepare(home["a"].Database);
        await home["a"].Database.WaitDurableAsync(Tables.Create(home["a"].Database, Global, isGlobal: true), CancellationToken.None);
        await following.WaitCurrentAsync();
        other["a"].Disk.Faults = operation => operation.Kind == DiskOperationKind.Write && operation.Path.EndsWith(".xlog", StringComparison.Ordinal) ? DiskFault.Full : DiskFault.None;
        await home["a"].PutAcknowledgedAsync(1, 1);
        await Poll.UntilAsync(() => other["a"].Database.LogStatistics.TakenBack > 0 && TestTables.Read(other["a"].Database, Global).Count == 0, "the refusal");
        other["a"].Disk.Faults = null;
        await following.WaitCurrentAsync();
        Assert.Equal([new(1, 1)], TestTables.Read(other["a"].Database, Global));
    }

    /// <summary>A transaction comes out of the log whole: one of millions of rows, none of them global, would fill the memory of the home for each who asks.</summary>
    [Fact]
    public async Task Who_is_far_behind_gets_an_image_instead_of_a_way_through_the_log()
    {
        await using TestReplicaset home = await TestReplicaset.StartAsync(1, options: name => TestReplicaset.Default(name) with { RingBytes = 1, MostRowsBehind = 20 }), other = await TestReplicaset.StartAsync(1);
        await using var following = new Following(home, other);
        Tables.Prepare(home["a"].Database);
        await home["a"].Database.WaitDurableAsync(Tables.Create(home["a"].Database, Global, isGlobal: true), CancellationToken.None);
        await following.WaitCurrentAsync();
        foreach ((int rows, int images) in new[] { (10, 0), (40, 1) })
        {
            int before = following.Images;
            await following.PauseAsync(async () =>
            {
                for (int key = 0; key < rows; key++)
                    await home["a"].PutAcknowledgedAsync(key, rows);
            });
            await following.WaitCurrentAsync();
            Assert.Equal(images, following.Images - before);
            Assert.Equal(TestTables.Read(home["a"].Database, Global), TestTables.Read(other["a"].Database, Global));
        }
    }

    [Fact]
    public async Task A_replica_that_asked_has_what_was_acknowledged_before()
    {
        await using TestReplicaset set = await TestReplicaset.StartAsync(2);
        TestMember a = set["a"], b = set["b"];
        await a.Database.WaitDurableAsync(a.CreateTable(), CancellationToken.None);
        for (int i = 0; i < 100; i++)
        {
            await a.PutAcknowledgedAsync(1, i);
            await b.Node!.WaitCurrentAsync(CancellationToken.None);
            Assert.Equal([new(1, i)], b.Rows());
            Assert.True(b.Node.CommitLsn >= a.Node!.CommitLsn);
        }
        // out of the set it owes nobody anything, and is still told the truth: it waits until it has caught up
        b.Outgoing.IsStalled = true;
        await a.PutAcknowledgedAsync(1, 1000);
        Task current = b.Node!.WaitCurrentAsync(CancellationToken.None).AsTask();
        b.Outgoing.IsStalled = false;
        await current;
        Assert.Equal([new(1, 1000)], b.Rows());
    }

    [Fact]
    public async Task Failovers_on_both_sides_lose_and_repeat_nothing()
    {
        await using TestReplicaset home = await TestReplicaset.StartAsync(2), other = await TestReplicaset.StartAsync(2);
        await using var following = new Following(home, other);
        Tables.Prepare(home["a"].Database);
        await home["a"].Database.WaitDurableAsync(Tables.Create(home["a"].Database, Global, isGlobal: true), CancellationToken.None);
        for (int i = 0; i < 12; i++)
        {
            TestMember primary = home[home.Authority.Current.Primary];
            await primary.PutAcknowledgedAsync(i, i);
            await following.WaitCurrentAsync();
            TestMember reader = other[other.Authority.Current.Primary];
            Assert.Equal(primary.Rows(), TestTables.Read(reader.Database, Global));
            TestReplicaset set = i % 2 == 0 ? home : other;
            // this row is acknowledged by nobody when its primary goes: it survives on both sides, or on none
            if (set == home)
                primary.Put(1000 + i, i);
            TestMember gone = set[set.Authority.Current.Primary];
            await gone.CrashAsync(Survival.Nothing, i);
            await set.FailOverAsync();
            await gone.OpenAsync();
            await set.PublishAsync();
            await Poll.UntilAsync(() => set.Authority.Current.InSync.Count == 2 || gone.Node!.CopyNeeded.IsCompleted, set.Describe());
            if (gone.Node!.CopyNeeded.IsCompleted)
                await gone.ReplaceByCopyAsync();
            await set.WaitInSyncAsync(2);
        }
        await following.WaitCurrentAsync();
        Assert.Equal(home[home.Authority.Current.Primary].Rows(), TestTables.Read(other[other.Authority.Current.Primary].Database, Global));
    }

    [Theory]
    [InlineData(1)]
    [InlineData(2)]
    [InlineData(3)]
    public Task Global_rows_are_equal_whatever_is_done_at_home_and_whoever_crashes(int seed) => ChangeAndCompareAsync(seed, 60);

    [Theory]
    [InlineData(100)]
    [InlineData(200)]
    [Trait("speed", "long")]
    public async Task Global_rows_are_equal_in_long_runs(int seed)
    {
        for (int i = 0; i < Soak.Count(30); i++)
            await ChangeAndCompareAsync(seed + i, 200);
    }

    private static async Task ChangeAndCompareAsync(int seed, int steps)
    {
        var random = new Random(seed);
        await using TestReplicaset home = await TestReplicaset.StartAsync(1, seed), other = await TestReplicaset.StartAsync(1, seed + 1000);
        await using var following = new Following(home, other);
        Database database = home["a"].Database;
        Tables.Prepare(database);
        var tables = new SortedDictionary<uint, bool>();
        uint next = Global;
        for (int step = 0; step < steps; step++)
        {
            long number = Tables.Change(database, random, tables, ref next);
            if (random.Next(12) == 0)
                await following.CrashOtherAsync((Survival)random.Next(4), seed + step);
            if (random.Next(12) == 0)
                FillDisk(other["a"], random);
            if (random.Next(15) == 0)
                await following.PauseAsync(async () => await ForgetLogsAsync(database, random, tables));
            if (random.Next(5) != 0)
                continue;
            await database.WaitDurableAsync(number, CancellationToken.None);
            await following.WaitCurrentAsync();
            Compare(database, other["a"].Database, tables, $"seed {seed}, step {step}");
        }
    }

    /// <summary>The next write of the other's log finds no room: what was applied is taken back.</summary>
    private static long Commit(Database database, Action<Transaction> change)
    {
        using Transaction transaction = database.BeginTransaction(IsolationLevel.ReadCommitted, readOnly: false);
        change(transaction);
        return transaction.Commit();
    }

    private static void FillDisk(TestMember member, Random random)
    {
        int left = random.Next(1, 3);
        member.Disk.Faults = operation => operation.Kind == DiskOperationKind.Write && operation.Path.EndsWith(".xlog", StringComparison.Ordinal) && left-- > 0 ? DiskFault.Full : DiskFault.None;
    }

    /// <summary>While nobody follows: more changes, and a log that does not reach back any more, so that an image is needed.</summary>
    private static async Task ForgetLogsAsync(Database database, Random random, SortedDictionary<uint, bool> tables)
    {
        uint next = tables.Keys.DefaultIfEmpty(Global).Max() + 100;
        for (int i = 0; i < 10; i++)
            Tables.Change(database, random, tables, ref next);
        database.Reconfigure(options => options with { CheckpointCount = 1, CopyGrace = TimeSpan.Zero });
        for (int i = 0; i < 2; i++)
        {
            Tables.Change(database, random, tables, ref next);
            await database.CheckpointAsync(CancellationToken.None);
        }
    }

    private static void Compare(Database home, Database other, SortedDictionary<uint, bool> tables, string what)
    {
        foreach ((uint table, bool isGlobal) in tables)
        {
            Assert.True(other.Schema.Space(table) is not null, $"{what}: table {table} is missing");
            Assert.Equal(home.Schema.Space(table)!.Tuple.ToArray(), other.Schema.Space(table)!.Tuple.ToArray());
            SortedDictionary<long, long> rows = TestTables.Read(other, table), expected = isGlobal ? TestTables.Read(home, table) : [];
            Assert.True(expected.SequenceEqual(rows), $"{what}: table {table} has {rows.Count} rows, {expected.Count} at home");
        }
        Assert.Equal(home.Schema.Spaces.Select(space => space.Id).Order(), other.Schema.Spaces.Select(space => space.Id).Order());
    }

    /// <summary>The other replicaset's primary keeps to the home's as long as this lives, over crashes.</summary>
    private sealed class Following : ILogger, IAsyncDisposable
    {
        private readonly TestReplicaset home, other;
        private CancellationTokenSource stop = new();
        private Task running;

        public Following(TestReplicaset home, TestReplicaset other)
        {
            (this.home, this.other) = (home, other);
            Follower = new GlobalFollower(home.Network.From("other"), "other", TestReplicaset.Cluster, static () => { }, TimeProvider.System, this);
            running = RunAsync(stop.Token);
        }

        public GlobalFollower Follower { get; }

        /// <summary>How often all rows came.</summary>
        public int Images { get; private set; }

        public System.Collections.Concurrent.ConcurrentQueue<(long At, string Text)> Warnings { get; } = [];

        public void Log<TState>(LogLevel logLevel, EventId eventId, TState state, Exception? exception, Func<TState, Exception?, string> formatter)
        {
            Images += formatter(state, exception).StartsWith("received the global rows", StringComparison.Ordinal) ? 1 : 0;
            if (logLevel == LogLevel.Warning)
            {
                Warnings.Enqueue((Environment.TickCount64, formatter(state, exception)));
            }
        }

        public bool IsEnabled(LogLevel logLevel) => true;

        public IDisposable? BeginScope<TState>(TState state)
            where TState : notnull => null;

        /// <summary>Tried until somebody answers in time: with many tests at once it may take long.</summary>
        public async Task WaitCurrentAsync()
        {
            for (int i = 0; ; i++)
            {
                try
                {
                    await Follower.WaitCurrentAsync(CancellationToken.None);
                    return;
                }
                catch (DbException late) when (late.SqlState == SqlStates.ConnectionFailure && i < 5)
                {
                    // again
                }
            }
        }

        public async Task CrashOtherAsync(Survival mode, int seed)
        {
            await other["a"].CrashAsync(mode, seed);
            await other["a"].OpenAsync();
            await other.PromoteAsync("a", "a");
        }

        public async Task PauseAsync(Func<Task> meanwhile)
        {
            await StopAsync();
            await meanwhile();
            stop = new CancellationTokenSource();
            running = RunAsync(stop.Token);
        }

        public async ValueTask DisposeAsync()
        {
            await StopAsync();
            stop.Dispose();
        }

        private async Task StopAsync()
        {
            await stop.CancelAsync();
            await running;
        }

        private async Task RunAsync(CancellationToken cancel)
        {
            while (!cancel.IsCancellationRequested)
            {
                try
                {
                    if (other[other.Authority.Current.Primary].Node is { } node)
                        await node.FollowGlobalAsync(Follower, $"{home.Authority.Current.Primary}:3301", cancel);
                }
                catch (Exception ended) when (ended is PeerException or IOException or DbException or OperationCanceledException or InvalidDataException or CorruptionException)
                {
                    // opened anew, as the host does
                }
                await Task.Delay(1, CancellationToken.None);
            }
        }
    }

    /// <summary>Tables [k, v] with a row in <c>_pico_table</c>, and random changes of them.</summary>
    private static class Tables
    {
        /// <summary><c>_pico_table</c>, as far as global rows look at it: [id, name, distribution].</summary>
        public static void Prepare(Database database)
        {
            using Transaction transaction = database.BeginTransaction(IsolationLevel.ReadCommitted, readOnly: false);
            transaction.BeginStatement();
            TestTables.Done(transaction.Insert(SystemSpaces.Space, Row(row =>
            {
                row.WriteArrayHead(7);
                row.WriteUInt64(SystemSpaces.PicoTable);
                row.WriteUInt64(1);
                row.WriteString("_pico_table");
                row.WriteString("memtx");
                row.WriteUInt64(0);
                row.WriteMapHead(0);
                row.WriteArrayHead(0);
            })));
            TestTables.Done(transaction.Insert(SystemSpaces.Index, Row(row =>
            {
                row.WriteArrayHead(6);
                row.WriteUInt64(SystemSpaces.PicoTable);
                row.WriteUInt64(0);
                row.WriteString("pk");
                row.WriteString("tree");
                row.WriteMapHead(0);
                row.WriteArrayHead(1);
                row.WriteArrayHead(2);
                row.WriteInt64(0);
                row.WriteString("unsigned");
            })));
            transaction.EndStatement();
            transaction.Commit();
        }

        public static long Create(Database database, uint id, bool isGlobal)
        {
            using Transaction transaction = database.BeginTransaction(IsolationLevel.ReadCommitted, readOnly: false);
            Create(transaction, id, isGlobal);
            return transaction.Commit();
        }

        /// <summary>One transaction of one or several changes; gives its number.</summary>
        public static long Change(Database database, Random random, SortedDictionary<uint, bool> tables, ref uint next)
        {
            using Transaction transaction = database.BeginTransaction(IsolationLevel.ReadCommitted, readOnly: false);
            if (tables.Count < 2 || random.Next(10) == 0)
            {
                tables.Add(next, random.Next(3) > 0);
                Create(transaction, next, tables[next]);
                next++;
            }
            uint[] ids = [.. tables.Keys];
            for (int i = random.Next(1, 6); i > 0; i--)
                TestTables.Put(transaction, ids[random.Next(ids.Length)], random.Next(30), random.Next(1000));
            uint one = ids[random.Next(ids.Length)];
            switch (random.Next(12))
            {
                case 0 when tables.Count > 3:
                    TestTables.Drop(transaction, one);
                    transaction.BeginStatement();
                    TestTables.Done(transaction.Delete(SystemSpaces.PicoTable, TestTables.Tuple(one)));
                    transaction.EndStatement();
                    tables.Remove(one);
                    break;
                case 1:
                    TestTables.Truncate(transaction, one);
                    TestTables.Put(transaction, one, 5, 5);
                    break;
                case 2 when transaction.Schema.Space(one)!.Indexes.Count == 1:
                    TestTables.CreateSecondary(transaction, one);
                    break;
                case 3 or 4 or 5:
                    TestTables.Remove(transaction, one, random.Next(30));
                    break;
            }
            return transaction.Commit();
        }

        public static void Create(Transaction transaction, uint id, bool isGlobal)
        {
            TestTables.Create(transaction, id, withSecondary: id % 2 == 0);
            transaction.BeginStatement();
            TestTables.Done(transaction.Insert(SystemSpaces.PicoTable, Row(row =>
            {
                row.WriteArrayHead(3);
                row.WriteUInt64(id);
                row.WriteString($"t{id}");
                row.WriteMapHead(1);
                row.WriteString(isGlobal ? "Global" : "ShardedImplicitly");
                row.WriteNil();
            })));
            transaction.EndStatement();
        }

        private static byte[] Row(Action<MsgPackWriter> write)
        {
            var writer = new MsgPackWriter();
            write(writer);
            return writer.ToArray();
        }
    }
}
