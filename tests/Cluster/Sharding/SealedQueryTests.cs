using Picodata.Peers;
using Picodata.Sharding;
using Picodata.Sql;
using Picodata.Unit.Durability;
using Xunit;

namespace Picodata.ClusterUnit.Sharding;

/// <summary>A query at "east" whose views are open needs only the lease (docs/internals/direct.md#long-rounds-and-cancels).</summary>
[Collection(nameof(Picodata.ClusterUnit.Replication))]
public sealed class SealedQueryTests
{
    private static readonly SpreadTable Table = SpreadLists.Spread;
    private static readonly long East = OwnerCoordinatorTests.KeysAt(0)[0], West = OwnerCoordinatorTests.KeysAt(1)[0];

    [Theory]
    [InlineData("definitions")]
    [InlineData("its own bucket")]
    [InlineData("the other bucket")]
    public async Task It_shows_its_rows_whatever_changes_afterwards(string changed)
    {
        await using SpreadBank bank = await StartAsync();
        int found = 0;
        var query = new SpreadStep([Table.ReadOf(East), Table.ReadOf(West)], Writes: false, rows =>
        {
            found = ((long[])[East, West]).Count(key => rows.TryGet(Table, 0, TestTables.Tuple(key), out _));
            return default;
        });
        await Poll.UntilAsync(() => EastOf(bank).TryCoordinateAsync(query), pauseMs: 1);

        bool isShown = await EastOf(bank).TryCoordinateAsync(query with { AfterSeal = ChangeAsync });

        Assert.Equal((true, 2), (isShown, found));

        Task ChangeAsync() => changed == "definitions" ? AnnounceAsync(bank)
            : bank.Coordinator.MoveAsync(Table, [Table.ReadOf(changed == "its own bucket" ? East : West).Bucket], "home", default);
    }

    [Fact]
    public async Task The_next_statement_of_its_round_notices_the_change()
    {
        await using SpreadBank bank = await StartAsync();
        IDirectTicket ticket = await SealAsync(bank);
        await AnnounceAsync(bank);
        Assert.True(ticket.Holds);

        ticket.Unseal();

        Assert.False(ticket.Holds);
    }

    [Fact]
    public async Task It_fails_with_the_lease()
    {
        await using SpreadBank bank = await StartAsync();
        IDirectTicket ticket = await SealAsync(bank);

        ((SinglePlace)bank.Places["east"]).Owner.Time.Skip(LeaseWire.LifeOf(bank.FailoverTime));

        Assert.False(ticket.Holds);
    }

    [Fact]
    public async Task It_outlasts_more_prepared_parts_than_a_ticket_remembers()
    {
        await using SpreadBank bank = await StartAsync();
        IDirectTicket ticket = await SealAsync(bank);
        PreparedBuckets prepared = ((DirectRows)ticket.Rows).Reign.Buckets;
        for (int i = 0; i <= 10_000; i++)
        {
            prepared.Add(Guid.Empty, []);
            prepared.Remove(Guid.Empty);
        }

        Assert.Equal((null, true), (ticket.ObstacleAfter(default, null), ticket.Holds));
        ticket.Unseal();
        Assert.Equal((false, false), (ticket.Holds, ticket.Admits(Table, Table.ReadOf(East).Bucket)));
    }

    private static OwnerSessions EastOf(SpreadBank bank) => bank.Places["east"].Direct;

    /// <summary>Returns when "east" has seen a change of definitions end.</summary>
    private static async Task AnnounceAsync(SpreadBank bank)
    {
        long? before = EastOf(bank).Begin().Version;
        (await bank.Coordinator.AnnounceChangeAsync()).Dispose();
        await Poll.UntilAsync(() => EastOf(bank).Begin().Version is { } now && now != before, pauseMs: 1);
    }

    private static async Task<IDirectTicket> SealAsync(SpreadBank bank)
    {
        IDirectTicket ticket = null!;
        await Poll.UntilAsync(() => (ticket = EastOf(bank).Begin()).Admits(Table, Table.ReadOf(East).Bucket), pauseMs: 1);
        ticket.Seal();
        return ticket;
    }

    /// <summary>Each of the two keys has a row, and the claims of the set-up have ended at "east".</summary>
    private static async Task<SpreadBank> StartAsync()
    {
        SpreadBank bank = await SpreadBank.StartAsync(1, isReplicated: false, TimeSpan.FromSeconds(20));
        foreach (long key in (long[])[East, West])
        {
            await Poll.UntilAsync(() => bank.TryDirectlyAsync(Table, key, part => part.Insert(Table.SpaceId, TestTables.Tuple(key, 0))));
        }

        await AnnounceAsync(bank);
        return bank;
    }
}
