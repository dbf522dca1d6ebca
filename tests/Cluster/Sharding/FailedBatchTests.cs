using Picodata.Core;
using Picodata.Sql;
using Picodata.Storage;
using Picodata.Unit.Durability;
using Xunit;

namespace Picodata.ClusterUnit.Sharding;

/// <summary>A batch of inserts can fail at one place after another place has taken its rows.</summary>
[Collection(nameof(Picodata.ClusterUnit.Replication))]
public sealed class FailedBatchTests
{
    private static readonly SpreadTable Table = SpreadBank.Tables.Single(table => table.SpaceId == TestOwner.Table);

    [Fact]
    public async Task A_failed_batch_does_not_meet_its_own_rows()
    {
        await using SpreadBank bank = await SpreadBank.StartAsync(seed: 1, isReplicated: false);
        using Transaction home = bank.Home.BeginTransaction(IsolationLevel.ReadCommitted, readOnly: false);
        using IShardedTransaction rows = bank.Coordinator.Begin(home, IsolationLevel.ReadCommitted);
        await rows.BeginStatementAsync([], readsHome: false, CancellationToken.None);
        byte[] atOwner = TestTables.Tuple(NewKey(place: 0), 0), tooShortAtHome = TestTables.Tuple(NewKey(place: 2));

        DbException first = Assert.Throws<DbException>(() => rows.InsertAll(Table, [atOwner, tooShortAtHome], out _));
        DbException second = Assert.Throws<DbException>(() => rows.InsertAll(Table, [atOwner, tooShortAtHome], out _));

        Assert.Equal(first.SqlState, second.SqlState);
    }

    private static long NewKey(int place) =>
        Enumerable.Range(1000, 100).First(key => BucketHash.Of(TestTables.Tuple(key), [0], Table.BucketCount) % 3 == place);
}
