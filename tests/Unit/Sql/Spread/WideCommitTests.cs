using Picodata.Core;
using Picodata.Peers;
using Picodata.Sharding;
using Picodata.Storage;
using Xunit;

namespace Picodata.Unit.Sql.Spread;

/// <summary>A commit at several replicasets whose acknowledgements are late.</summary>
public sealed class WideCommitTests
{
    private const string Update = "update p set code = 1", Sum = "select sum(code) from p";

    [Theory]
    [InlineData(true)]
    [InlineData(false)]
    public async Task A_primary_that_gets_its_lease_back_finishes_the_decision_that_it_had_given_up(bool isUpgraded)
    {
        await using SpreadTwins twins = await SpreadTwins.OpenAsync(isUpgraded: isUpgraded);
        Database home = twins.Places.Bench.Database;
        await Poll.UntilAsync(() => Decisions.StoredIn(home).Count == 0, "the decisions of the moves are gone");
        await home.WaitDurableAsync(home.AppliedLsn, CancellationToken.None);
        home.SetCommitGate(home.LogLsn);
        Task<string> commit = Task.Run(() => SpreadTwins.OutcomeAsync(twins.Spread, Update));
        await Poll.UntilAsync(() => Decisions.StoredIn(home).Count > 0, "the decision is written");

        home.FailUnacknowledged("the lease has run out");
        Assert.StartsWith(SqlStates.StatementCompletionUnknown, await commit, StringComparison.Ordinal);
        home.ReleaseCommitsUpTo(long.MaxValue - 1);

        await Poll.UntilAsync(() => Decisions.StoredIn(home).Count == 0, "the parts have heard of it");
        Assert.All(twins.Places.Owners.Values, owner => Assert.Empty(owner.PreparedTransactions()));
        Assert.Equal("(100)", await twins.Spread.RunAsync(Sum));
    }

    /// <summary>In an asynchronous tier, a failover could otherwise lose one side of a move or of a transaction.</summary>
    [Theory]
    [InlineData("home")]
    [InlineData("owner1")]
    public async Task No_part_is_applied_before_the_replicas_have_all_parts_and_the_decision(string slow)
    {
        await using SpreadTwins twins = await SpreadTwins.OpenAsync();
        TaskCompletionSource asked = new(), replicated = new();
        (twins.Places.Owners.GetValueOrDefault(slow) ?? twins.Places.Bench.Database).SetReplicaWait(_ =>
        {
            asked.TrySetResult();
            return replicated.Task;
        });

        Task<string> commit = Task.Run(() => twins.Spread.RunAsync(Update));

        Assert.Same(asked.Task, await Task.WhenAny(asked.Task, commit));
        Assert.Single(twins.Places.Owners["owner1"].PreparedTransactions());
        Assert.False(commit.IsCompleted);
        replicated.SetResult();
        await commit;
        Assert.Equal("(100)", await twins.Spread.RunAsync(Sum));
    }

    /// <summary>A failover of that owner could otherwise bring back a row that the index refuses.</summary>
    [Fact]
    public async Task A_new_index_waits_until_the_replicas_of_an_owner_have_its_deletes()
    {
        await using SpreadTwins twins = await SpreadTwins.OpenAsync();
        TaskCompletionSource asked = new(), replicated = new();
        twins.Places.Owners["owner1"].SetReplicaWait(_ =>
        {
            asked.TrySetResult();
            return replicated.Task;
        });

        Task<string> index = Task.Run(() => twins.Spread.RunAsync("create unique index on t (k, a)"));

        Assert.Same(asked.Task, await Task.WhenAny(asked.Task, index));
        Assert.False(index.IsCompleted);
        replicated.SetResult();
        await index;
    }

    /// <summary>A failover of that owner could otherwise bring back rows that violate a rule, or that no map leads to.</summary>
    [Theory]
    [InlineData("alter table t add check (a > 0)")]
    [InlineData("alter table t add foreign key (k) references g")]
    [InlineData("alter table t alter v type varchar(10)")]
    [InlineData("alter table t add unique (a)")]
    public async Task A_check_of_a_table_waits_until_the_replicas_of_an_owner_have_its_deletes(string change)
    {
        await using SpreadTwins twins = await SpreadTwins.OpenAsync();
        await twins.Spread.RunAsync("delete from t");
        TaskCompletionSource asked = new(), replicated = new();
        twins.Places.Owners["owner1"].SetReplicaWait(_ =>
        {
            asked.TrySetResult();
            return replicated.Task;
        });

        Task<string> altering = Task.Run(() => twins.Spread.RunAsync(change));

        Assert.Same(asked.Task, await Task.WhenAny(asked.Task, altering));
        Assert.False(altering.IsCompleted);
        replicated.SetResult();
        await altering;
    }

    /// <summary>The home would otherwise give the values again after a failover, while the owner keeps the rows that have them.</summary>
    [Fact]
    public async Task An_owner_commits_alone_only_when_the_replicas_of_the_home_have_the_drawn_values()
    {
        await using SpreadTwins twins = await SpreadTwins.OpenAsync();
        await twins.Spread.RunAsync("create schema s; alter schema s set replicaset owner1");
        await twins.Spread.RunAsync("create table s.e (id serial primary key)");
        TaskCompletionSource asked = new(), replicated = new();
        twins.Places.Bench.Database.SetReplicaWait(_ =>
        {
            asked.TrySetResult();
            return replicated.Task;
        });

        Task<string> commit = Task.Run(() => twins.Spread.RunAsync("insert into s.e default values"));

        Assert.Same(asked.Task, await Task.WhenAny(asked.Task, commit));
        replicated.SetResult();
        await commit;
    }

    /// <summary>A commit that arrives late must not outlive the lock of its parent, and only a prepared part holds readers back.</summary>
    [Fact]
    public async Task A_child_at_an_owner_is_prepared_while_its_parent_is_locked_at_the_home()
    {
        await using SpreadTwins twins = await SpreadTwins.OpenAsync();
        await twins.Spread.RunAsync("create table parent (id int primary key); insert into parent values (1)");
        await twins.Spread.RunAsync("create schema s; alter schema s set replicaset owner1");
        await twins.Spread.RunAsync("create table s.child (id int primary key, parent int references parent)");
        int[] prepared = new int[2];
        foreach (int parent in (int[])[0, 1])
        {
            twins.Places.Calls.Clear();
            await twins.Spread.RunAsync($"insert into s.child values ({parent}, nullif({parent}, 0))");
            prepared[parent] = twins.Places.Calls.GetValueOrDefault("prepare");
        }

        Assert.Equal([0, 1], prepared);
    }
}
