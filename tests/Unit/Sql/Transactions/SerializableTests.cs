using Picodata.Core;
using Xunit;
using static Picodata.Unit.Sql.Transactions.Sessions;

namespace Picodata.Unit.Sql.Transactions;

/// <summary>Who is refused in SERIALIZABLE, and who is not.</summary>
public sealed class SerializableTests
{
    private const string Begin = "begin isolation level serializable; ";

    [Theory]
    [InlineData(1)]
    [InlineData(3)]
    public async Task Write_skew_and_phantoms_are_refused(int replicasets)
    {
        await using Sessions s = await OpenAsync(replicasets);
        (string Read, string First, string Second)[] skews =
        [
            ("select sum(v) from t", "update t set v = 0 where k = 1", "update t set v = 0 where k = 2"),
            ("select * from t where v = 7", "insert into t values (11, 7)", "insert into t values (12, 7)"),
            ("select * from t where k in (21, 22)", "insert into t values (21, 1)", "insert into t values (22, 1)"),
            ("savepoint p; select * from t where k in (3, 4); rollback to p", "delete from t where k = 3", "delete from t where k = 4"),
        ];
        foreach ((string read, string first, string second) in skews)
        {
            await s.A.RunAsync($"{Begin}{read}; {first}");
            await s.B.RunAsync($"{Begin}{read}; {second}");
            await s.A.RunAsync("commit");
            string rows = await s.A.RunAsync("select * from t order by k");
            await FailsAsync(s.B, "commit");
            Assert.Equal(rows, await s.A.RunAsync("select * from t order by k"));
            await s.B.RunAsync($"{Begin}{read}; {second}; commit");
        }
    }

    [Theory]
    [InlineData(1)]
    [InlineData(3)]
    public async Task Unrelated_keys_and_ranges_do_not_conflict(int replicasets)
    {
        await using Sessions s = await OpenAsync(replicasets);
        await s.A.RunAsync(Begin + "select * from t where k < 5; select * from t indexed by tv where v <= 40; update t set v = 11 where k = 4");
        await s.B.RunAsync(Begin + "select * from t where k >= 5; select * from t indexed by tv where v > 40; delete from t where k = 5");
        await s.A.RunAsync("insert into t values (0, 0); commit");
        await s.B.RunAsync("insert into t values (10, 100); commit");
        Assert.Equal("(10,471)", await s.C.RunAsync("select count(*), sum(v) from t"));
    }

    [Fact]
    public async Task A_scan_counts_as_far_as_it_went()
    {
        await using Sessions s = await OpenAsync(1);
        await s.A.RunAsync("insert into t select i, i from generate_series(10, 999) i");
        await s.A.RunAsync(Begin + "select * from t order by k limit 1; delete from t where k = 1");
        await s.B.RunAsync(Begin + "select * from t order by k desc limit 1; delete from t where k = 999; commit");
        await s.A.RunAsync("commit");
        Assert.Equal("(2,998)", await s.C.RunAsync("select min(k), max(k) from t"));
    }

    [Fact]
    public async Task A_stale_read_commits_unless_a_reader_has_seen_the_other_order()
    {
        await using Sessions s = await OpenAsync(1);
        foreach (string? reader in (string?[])[null, Begin, "begin isolation level serializable read only deferrable; "])
        {
            await s.A.RunAsync(Begin + "select * from t where k = 1; update t set v = v + 1 where k = 2");
            await s.B.RunAsync(Begin + "update t set v = v + 1 where k = 1; commit");
            await s.C.RunAsync(reader + "select * from t; commit");
            Assert.Equal(reader is null, await s.A.TryAsync("commit", SqlStates.SerializationFailure) is not null);
        }
    }

    [Theory]
    [InlineData(1)]
    [InlineData(3)]
    public async Task A_key_that_was_seen_free_is_a_conflict_and_no_duplicate(int replicasets)
    {
        await using Sessions s = await OpenAsync(replicasets);
        await s.A.RunAsync(Begin + "select * from t where k = 10");
        await s.C.RunAsync(Begin + "select * from t where k = 1");
        await s.B.RunAsync(Begin + "insert into t values (10, 1); commit");
        await FailsAsync(s.A, "insert into t values (10, 2)");
        await FailsAsync(s.C, "insert into t values (10, 3)", SqlStates.UniqueViolation);
    }

    [Fact]
    public async Task An_old_transaction_holds_bounded_memory_and_is_still_refused()
    {
        await using Sessions s = await OpenAsync(1);
        await s.A.RunAsync("create table wide (k int primary key, v text); insert into wide values (1, repeat('x', 400000))");
        await s.A.RunAsync(Begin + "select * from t where k = 1; delete from t where k = 2");
        await s.B.RunAsync(Begin + "select * from t where k = 2; delete from t where k = 1; commit");
        for (int i = 0; i < 50; i++)
        {
            await s.B.RunAsync(Begin + "update wide set v = v where k = 1; commit");
        }

        Assert.InRange(s.Places.Bench.Database.Engine.Certifier.Bytes, 16 << 20, 32 << 20);
        await FailsAsync(s.A, "commit");
        Assert.Equal(0, s.Places.Bench.Database.Engine.Certifier.Bytes);
    }

    [Theory]
    [InlineData(1)]
    [InlineData(3)]
    public async Task A_truncate_overwrites_what_was_read_at_an_owner(int replicasets)
    {
        await using Sessions s = await OpenAsync(replicasets);
        await (replicasets > 1 ? s.MoveAsync(1, "owner1") : Task.CompletedTask);
        await s.A.RunAsync("create table u (id int primary key, v int) distributed globally; insert into u values (1, 0)");
        await s.A.RunAsync(Begin + "select v from u where id = 1");
        await s.B.RunAsync(Begin + "select * from t where k = 1; update u set v = 1 where id = 1; commit");

        await FailsAsync(s.A, "truncate t; commit");
    }

    [Theory]
    [InlineData(false)]
    [InlineData(true)]
    public async Task A_bucket_that_moves_does_not_hide_a_conflict(bool movesBack)
    {
        await using Sessions s = await OpenAsync(3);
        await s.MoveAsync(1, "owner1");
        await s.MoveAsync(2, "home");
        await s.A.RunAsync(Begin + "select * from t where k = 1");
        await s.MoveAsync(1, "home");
        await s.B.RunAsync(Begin + "select * from t where k = 2; update t set v = 0 where k = 1; commit");
        await (movesBack ? s.MoveAsync(1, "owner1") : Task.CompletedTask);
        await s.A.RunAsync("delete from t where k = 2");
        await FailsAsync(s.A, "commit");
    }

    /// <summary>Were B to commit first, a reader could see it without A, which has read the row as it was before B.</summary>
    [Theory]
    [InlineData(false)]
    [InlineData(true)]
    public async Task Reads_are_guarded_until_the_commit_shows(bool losesBranch)
    {
        await using Sessions s = await OpenAsync(3);
        await s.MoveAsync(1, "owner1");
        await s.MoveAsync(2, "owner2");
        await s.MoveAsync(3, "home");
        await s.A.RunAsync(Begin + "select * from t where k = 1; delete from t where k = 2; delete from t where k = 3");
        await s.B.RunAsync(Begin + "delete from t where k = 1");
        TaskCompletionSource arrived = new(TaskCreationOptions.RunContinuationsAsynchronously), goOn = new();
        s.Places.Silence = call => call == "prepare" && arrived.TrySetResult() ? goOn.Task : Task.CompletedTask;
        Task commit = s.A.RunAsync("commit");
        await arrived.Task;
        await FailsAsync(s.B, "commit");
        if (losesBranch)
        {
            Picodata.Sharding.Owner owner = s.Places.Coordinator.Owner("owner1");
            owner.Doubt(owner.Epoch);
        }

        await s.B.RunAsync(Begin + "delete from t where k = 1");
        Task<string?> second = s.B.TryAsync("commit", SqlStates.SerializationFailure);
        Assert.Equal("(1) (2) (3)", await s.C.RunAsync("select k from t where k <= 3 order by k"));
        goOn.SetResult();
        await commit;
        Assert.Equal(losesBranch, await second is null);
    }

    [Theory]
    [InlineData(1)]
    [InlineData(3)]
    public async Task Do_nothing_refuses_a_row_that_it_cannot_see(int replicasets)
    {
        await using Sessions s = await OpenAsync(replicasets);
        await s.A.RunAsync("begin isolation level repeatable read; insert into t values (1, 0), (11, 0), (11, 1) on conflict do nothing");
        await s.B.RunAsync("insert into t values (10, 1)");
        await FailsAsync(s.A, "insert into t values (10, 2) on conflict do nothing");
    }
}
