using Picodata.Unit.Sql.Spread;
using Xunit;

namespace Picodata.Unit.Server;

/// <summary>The rows of a placed schema go to its replicaset while they are restored. No mover runs here.</summary>
public sealed class PlacedRestoreTests : IAsyncLifetime
{
    private const string Counts = "select (select count(*) from copy.whole), (select count(*) from copy.keyed), "
        + "(select count(*) from copy.bare), (select count(*) from copy.parted), (select count(*) from copy.late)";

    private SpreadPlaces places = null!;
    private ObjectBench bench = null!;

    /// <summary>The table <c>late</c> has to stay at the home, because its key is deferrable.</summary>
    public async ValueTask InitializeAsync()
    {
        places = await SpreadPlaces.OpenAsync(3);
        places.CopiesByLog = true;
        bench = new ObjectBench(places.Bench);
        await bench.RunAsync("""
            create schema s; create table s.whole (id int primary key, mail int unique); create table s.keyed (id int primary key);
            create table s.bare (n numeric); create table s.late (id int primary key, n int unique deferrable);
            create table s.parted (id int primary key) partition by range (id); create table s.rest partition of s.parted default;
            insert into s.whole select g, g from generate_series(1, 100) g; insert into s.keyed select id from s.whole;
            insert into s.bare select id from s.whole; insert into s.parted select id from s.whole; insert into s.late values (1, 1)
            """);
    }

    public ValueTask DisposeAsync() => places.DisposeAsync();

    [Theory]
    [InlineData("alter schema s set replicaset owner1", "select", "owner1")]
    [InlineData("alter schema s set replicaset owner1", "create schema copy; alter schema copy set replicaset owner2", "owner2")]
    [InlineData("select", "create schema copy; alter schema copy set replicaset owner2", "owner2")]
    [InlineData("select", "alter database picodata set replicaset owner2", "owner2")]
    public async Task They_do_not_pass_through_the_home(string beforeBackup, string afterBackup, string replicaset)
    {
        await bench.RunAsync(beforeBackup);
        bench.Backup();
        await bench.RunAsync(afterBackup);

        await bench.RestoreAsync(ObjectBench.Schema("s", "copy"));

        Assert.Equal("100|100|100|100|1", await bench.RunAsync(Counts));
        Assert.Equal(400, RowsOfCopy(places.Owners[replicaset]));
        Assert.Equal(1, RowsOfCopy(places.Bench.Database));
        Assert.Equal("23505", await bench.StateAsync("insert into copy.whole values (101, 1)"));
    }

    [Fact]
    public async Task They_wait_at_the_home_while_their_replicaset_is_away()
    {
        await bench.RunAsync("alter schema s set replicaset owner1");
        bench.Backup();
        places.Offline.Add("owner1");

        await bench.RestoreAsync(ObjectBench.Schema("s", "copy"));

        Assert.Equal("100|100|100|100|1", await bench.RunAsync(Counts));
        Assert.Equal(401, RowsOfCopy(places.Bench.Database));
    }

    [Fact]
    public async Task A_table_that_needs_its_rows_together_comes_home_if_the_placement_has_ended_meanwhile()
    {
        bench.Backup();
        await bench.RunAsync("create schema copy; alter schema copy set replicaset owner1");
        bench.Watch = work =>
        {
            if (work.StartsWith("comparing", StringComparison.Ordinal))
            {
                bench.RunAsync("alter schema copy reset replicaset").GetAwaiter().GetResult();
            }
        };

        await bench.RestoreAsync(ObjectBench.Schema("s", "copy"));

        Assert.Equal("100|100|100|100|1", await bench.RunAsync(Counts));
        Assert.Equal(101, RowsOfCopy(places.Bench.Database));
        Assert.Equal("23505", await bench.StateAsync("insert into copy.whole values (101, 1)"));
    }

    private static long RowsOfCopy(Picodata.Storage.Database place) => place.Schema.Spaces
        .Where(space => space.Name.StartsWith("copy.", StringComparison.Ordinal)).Sum(space => place.Statistics(space.Id).Rows);
}
