using Picodata.Core;
using Picodata.Unit.Sql.Execution;
using Picodata.Unit.Sql.Spread;
using Xunit;

namespace Picodata.Unit.Sql.Partitions;

/// <summary>DISABLE TRIGGER ALL on one partition. The corpus compares the answers with PostgreSQL's.</summary>
public sealed class PartitionKeySwitchTests
{
    private const string Tables = """
        create table owner (id int primary key);
        create table t (k int primary key, owner int references owner) partition by range (k);
        create table t1 partition of t for values from (0) to (100);
        create table t2 partition of t for values from (100) to (200);
        insert into t select generate_series(50, 149)
        """;

    [Theory]
    [InlineData(false)]
    [InlineData(true)]
    public async Task Another_session_follows_the_switch(bool isSpread)
    {
        await using SpreadPlaces places = await SpreadPlaces.OpenAsync(2);
        await using SqlClient admin = new(places.Bench.Session()), writer = new(places.Bench.Session());
        await admin.RunAsync(Tables);
        if (isSpread)
        {
            await places.SpreadAsync();
            Assert.InRange(places.RowsElsewhere, 1, 100);
        }

        Assert.Null(await writer.TryAsync("insert into t values (1, 9)", SqlStates.ForeignKeyViolation));
        await admin.RunAsync("alter table t1 disable trigger all");
        await writer.RunAsync("insert into t values (1, 9); update t set owner = 9 where k < 100");
        Assert.Null(await writer.TryAsync("insert into t values (199, 9)", SqlStates.ForeignKeyViolation));
        await admin.RunAsync("alter table t1 enable trigger all");
        Assert.Null(await writer.TryAsync("insert into t values (2, 9)", SqlStates.ForeignKeyViolation));
        Assert.Equal("(51)", await writer.RunAsync("select count(owner) from t"));
    }

    [Theory]
    [InlineData("alter table t add foreign key (owner) references owner")]
    [InlineData("create table item (k int references t)")]
    [InlineData("create table top (k int primary key, owner int references owner) partition by range (k); "
        + "alter table top attach partition t default")]
    public async Task No_new_key_begins_switched_off(string addition)
    {
        await using SqlServer server = await SqlServer.StartAsync();
        await using SqlClient admin = server.Connect();
        await admin.RunAsync($"{Tables}; alter table t1 disable trigger all");
        Assert.Null(await admin.TryAsync(addition, SqlStates.FeatureNotSupported));
        await admin.RunAsync($"alter table t1 enable trigger all; {addition}");
    }

    [Theory]
    [InlineData("0.2.0", true)]
    [InlineData("0.3.0", false)]
    public async Task A_new_partition_has_its_keys_on_or_says_that_it_has_not(string version, bool staysOff)
    {
        await using SqlServer server = await SqlServer.StartAsync(version: version);
        await using SqlClient admin = server.Connect();
        await admin.RunAsync($"{Tables}; alter table t disable trigger all; create table t3 partition of t default");
        Assert.Equal(staysOff, admin.Notices.Exists(notice => notice.Contains("\"t3\" stay disabled", StringComparison.Ordinal)));
        Assert.Equal(staysOff, await admin.TryAsync("insert into t values (300, 9)", SqlStates.ForeignKeyViolation) is not null);
    }

    [Fact]
    public async Task Only_admin_switches_the_keys()
    {
        await using SqlServer server = await SqlServer.StartAsync();
        await using SqlClient admin = server.Connect();
        await admin.RunAsync($"{Tables}; create user bob password 'T0psecret!'; alter table t owner to bob; alter table t1 owner to bob");
        await using SqlClient bob = server.Connect("bob");
        await bob.RunAsync("alter table t1 disable trigger user");
        Assert.Null(await bob.TryAsync("alter table t1 disable trigger all", SqlStates.InsufficientPrivilege));
    }
}
