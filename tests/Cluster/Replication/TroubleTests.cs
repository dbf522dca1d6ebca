using Picodata.Core;
using Picodata.Harness.Disk;
using Picodata.Peers;
using Picodata.Replication;
using Picodata.Storage;
using Xunit;

namespace Picodata.ClusterUnit.Replication;

/// <summary>What members do, and say, when a disk takes nothing or the cluster cannot be reached; and that it is over when it is over.</summary>
[Collection(nameof(Picodata.ClusterUnit.Replication))]
public sealed class TroubleTests
{
    private static readonly TimeSpan Limit = TimeSpan.FromSeconds(3), Return = TimeSpan.FromSeconds(1);

    /// <summary>A stream alone acknowledges nothing.</summary>
    [Fact]
    public void A_replica_that_comes_back_again_and_again_and_syncs_nothing_leaves_in_time()
    {
        var time = new Steps();
        ReplicationOptions options = TestReplicaset.Default("a") with { ReplicationTimeout = Limit, DisconnectGrace = Return * 2 };
        ReplicaMember[] members = [new("a", new Guid(1, 0, 0, new byte[8]), "a:1"), new("b", new Guid(2, 0, 0, new byte[8]), "b:1")];
        using var reign = new PrimaryReign(new Reign(1, 1, "a", ["a", "b"], [.. members]), static _ => { }, options, time, lsn: 10, commit: 10);
        Assert.True(reign.Attach(new Feed("b"), members[1].Uuid, 10));
        reign.TakeWritten(10, 11, [0]);
        reign.TakeSynced(11);
        InSyncChange? change = null;
        for (var gone = TimeSpan.Zero; gone <= Limit + Return && change is null; gone += Return)
        {
            var stream = new Feed("b");
            Assert.True(reign.Attach(stream, members[1].Uuid, 10));
            Assert.Equal(gone > Limit, (change = reign.NextChange()) is not null);
            reign.Detach(stream);
            time.Go(Return);
        }

        Assert.Equal(("b", false), (change!.Member, change.Adds));
        // who has synced something in between is waited for anew
        Assert.True(reign.Attach(new Feed("b"), members[1].Uuid, 11));
        Assert.Null(reign.NextChange());
    }

    [Theory]
    [InlineData(false)]
    [InlineData(true)]
    public void An_async_replica_that_lags_leaves_only_if_a_wide_commit_waits_for_it(bool isWaitedFor)
    {
        var time = new Steps();
        ReplicationOptions options = TestReplicaset.Default("a") with { ReplicationTimeout = Limit, IsAsync = true };
        ReplicaMember[] members = [new("a", new Guid(1, 0, 0, new byte[8]), "a:1"), new("b", new Guid(2, 0, 0, new byte[8]), "b:1")];
        using var reign = new PrimaryReign(new Reign(1, 1, "a", ["a", "b"], [.. members]), static _ => { }, options, time, 10, 10);
        var stream = new Feed("b");
        Assert.True(reign.Attach(stream, members[1].Uuid, 10));
        reign.TakeWritten(10, 100, [0]);
        reign.TakeSynced(100);
        _ = isWaitedFor ? reign.WaitReliedOnAsync(100, CancellationToken.None) : null;

        for (int second = 1; second <= 4; second++)
        {
            Assert.Null(reign.NextChange());
            time.Go(Return);
            reign.TakeAcknowledged(stream, 10 + second);
        }

        Assert.Equal(isWaitedFor, reign.NextChange() is { Member: "b", Adds: false });
    }

    [Fact]
    public void A_disk_that_stops_syncing_counts_as_unwritable_but_a_pause_of_the_process_does_not()
    {
        (var time, long? synced) = (new Steps(), 10);
        var watch = new DiskWatch(_ => null, new SyncWatch(() => synced, time), time);
        void Pass(int ticks, TimeSpan each)
        {
            for (int i = 0; i < ticks; i++)
            {
                time.Go(each);
                watch.Syncs.Tick();
            }
        }

        Pass(2, SyncWatch.Patience * 2);
        Assert.Equal((TimeSpan.Zero, null), (watch.Lasts, watch.Problem));

        Pass(30, Return);
        Assert.Equal(Return * 2, watch.Lasts);
        Assert.Contains("has not synced", watch.Problem, StringComparison.Ordinal);

        synced = 11;
        Pass(1, Return);
        Assert.Equal((TimeSpan.Zero, null), (watch.Lasts, watch.Problem));
    }

    [Fact]
    public async Task A_full_disk_is_told_as_long_as_it_is_full()
    {
        await using TestReplicaset set = await TestReplicaset.StartAsync(2);
        TestMember a = set["a"], b = set["b"];
        a.CreateTable();
        await a.PutAcknowledgedAsync(1, 1);
        Assert.All(set.All, member => Assert.Equal((null, TimeSpan.Zero), (member.Node!.Problem, member.Node.UnwritableFor)));
        foreach (TestMember full in new[] { a, b })
        {
            full.Disk.Faults = static operation => operation.Kind == DiskOperationKind.Write ? DiskFault.Full : DiskFault.None;
            a.Put(2, 2);
            await Poll.UntilAsync(() => full.Node!.UnwritableFor > TimeSpan.Zero && full.Node.Problem?.Contains("no space left", StringComparison.Ordinal) == true, $"{full.Name} says that its disk is full");
            full.Disk.Faults = null;
            await Poll.UntilAsync(() => set.All.All(member => member.Node is { Problem: null, UnwritableFor.Ticks: 0 }), $"nobody says so any more: {set.Describe()}");
            await set.WaitInSyncAsync(2);
            await a.PutAcknowledgedAsync(2, 3);
        }
    }

    /// <summary>Others have filled it: that is known before anybody has to write.</summary>
    [Fact]
    public async Task A_disk_without_room_is_noticed_by_who_writes_nothing()
    {
        await using TestReplicaset set = await TestReplicaset.StartAsync(2);
        set["b"].Disk.Capacity = 1 << 20;
        await Poll.UntilAsync(() => set["b"].Node!.Problem is { } problem && problem.Contains("no space is left", StringComparison.Ordinal), "the full disk is noticed");
        set["b"].Disk.Capacity = long.MaxValue / 2;
        await Poll.UntilAsync(() => set["b"].Node is { Problem: null, UnwritableFor.Ticks: 0 }, "it is over");
    }

    /// <summary>Otherwise one statement could depose a primary.</summary>
    [Fact]
    public async Task A_commit_that_is_too_large_for_the_disk_is_no_trouble_of_the_disk()
    {
        await using TestReplicaset set = await TestReplicaset.StartAsync(1);
        TestMember a = set["a"];
        a.CreateTable();
        int tried = 0, refused = 0;
        a.Disk.Faults = operation =>
        {
            tried += operation.Kind == DiskOperationKind.Sync && operation.Path.Contains("trial", StringComparison.Ordinal) ? 1 : 0;
            return operation.Kind == DiskOperationKind.Write && operation.Path.EndsWith(".xlog", StringComparison.Ordinal) && refused++ < 3 ? DiskFault.Full : DiskFault.None;
        };
        long lost = a.Put(1, 1);
        Assert.Equal(SqlStates.DiskFull, (await Assert.ThrowsAsync<DbException>(() => a.Database.WaitDurableAsync(lost, CancellationToken.None).AsTask())).SqlState);
        await Poll.UntilAsync(() => tried > 0, "the disk was tried");
        Assert.Equal(TimeSpan.Zero, a.Node!.UnwritableFor);
        await Poll.UntilAsync(() => a.Node.Problem is null, "no trouble");
    }

    [Fact]
    public async Task A_primary_without_a_lease_leaves_nobody_waiting_and_goes_on_when_it_has_one_again()
    {
        bool hasLease = true;
        await using TestReplicaset set = await TestReplicaset.StartAsync(2, options: name => TestReplicaset.Default(name) with { TouchLimit = TimeSpan.FromMilliseconds(300), MayAcknowledge = () => hasLease });
        TestMember a = set["a"];
        a.CreateTable();
        await a.PutAcknowledgedAsync(1, 1);
        hasLease = false;
        long unknown = a.Put(2, 2);
        DbException told = await Assert.ThrowsAsync<DbException>(() => a.Database.WaitDurableAsync(unknown, CancellationToken.None).AsTask().WaitAsync(TimeSpan.FromSeconds(20)));
        Assert.Equal(SqlStates.StatementCompletionUnknown, told.SqlState);
        Assert.True(a.Node!.IsCutOff);
        Assert.Contains("lost contact", a.Node.Problem);
        Assert.Equal(SqlStates.AdminShutdown, Assert.Throws<DbException>(() => a.Put(3, 3)).SqlState);
        Assert.False(set["b"].Node!.IsCutOff);

        hasLease = true;
        await Poll.UntilAsync(() => a.Node is { IsCutOff: false, Problem: null }, "it goes on");
        await a.PutAcknowledgedAsync(3, 3);
        Assert.Equal([1, 2, 3], a.Rows().Keys);
    }

    private sealed class Feed(string member) : IReplicaFeed
    {
        public string Member => member;

        public void Nudge()
        {
        }

        public void TellCommit()
        {
        }

        public void End()
        {
        }
    }

    /// <summary>A clock that goes when it is told to.</summary>
    private sealed class Steps : TimeProvider
    {
        private long now = 1;

        public override long TimestampFrequency => TimeSpan.TicksPerSecond;

        public override long GetTimestamp() => now;

        public void Go(TimeSpan span) => now += span.Ticks;
    }

    [Fact]
    public void An_async_replica_enters_the_set_only_with_the_rows_that_others_rely_on()
    {
        ReplicationOptions options = TestReplicaset.Default("a") with { ReplicationTimeout = Limit, IsAsync = true };
        ReplicaMember[] members = [new("a", new Guid(1, 0, 0, new byte[8]), "a:1"), new("b", new Guid(2, 0, 0, new byte[8]), "b:1")];
        using var reign = new PrimaryReign(new Reign(1, 1, "a", ["a"], [.. members]), static _ => { }, options, new Steps(), 100, 100);
        var stream = new Feed("b");
        Assert.True(reign.Attach(stream, members[1].Uuid, 10));
        Assert.Null(reign.NextChange());
        reign.TakeWritten(100, 150, [0]);
        reign.TakeSynced(150);
        Assert.True(reign.WaitReliedOnAsync(150, CancellationToken.None).IsCompletedSuccessfully);

        reign.TakeAcknowledged(stream, 100);
        Assert.Null(reign.NextChange());

        reign.TakeWritten(150, 200, [0]);
        reign.TakeSynced(200);
        reign.TakeAcknowledged(stream, 150);
        Assert.True(reign.NextChange() is { Member: "b", Adds: true });
        Assert.False(reign.WaitReliedOnAsync(200, CancellationToken.None).IsCompleted);
    }
}
