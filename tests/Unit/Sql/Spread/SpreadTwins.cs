using Picodata.Core;
using Picodata.Peers;
using Picodata.Unit.Sql.Execution;
using Xunit;

namespace Picodata.Unit.Sql.Spread;

/// <summary>The same tables on three replicasets and on one.</summary>
internal sealed class SpreadTwins(SpreadPlaces places, SqlServer single) : IAsyncDisposable
{
    private const string Tables = """
        create domain amount as int;
        create function is_small(n int) returns bool immutable language plpgsql as 'begin return n < 9999; end';
        create table g (id int primary key) distributed globally;
        create table p (id int primary key, code int);
        create table t (k int, id int, a int, m amount, v varchar(20), primary key (k, id)) distributed by (k);
        insert into g select generate_series(0, 99);
        insert into p select i, i from generate_series(0, 99) i;
        insert into t select i % 100, i, i, i, 'v' || i from generate_series(1, 1200) i
        """;

    private static readonly TimeSpan Patience = TimeSpan.FromSeconds(30);

    private readonly SqlClient alone = single.Connect();

    public SpreadPlaces Places => places;

    public SqlClient Spread { get; } = new(places.Bench.Session());

    public long RowsAtHome => RowsAtHomeOf("t");

    public static async Task<SpreadTwins> OpenAsync(string? version = null, bool isUpgraded = true)
    {
        var twins = new SpreadTwins(await SpreadPlaces.OpenAsync(3, version: version), await SqlServer.StartAsync());
        (twins.Places.CopiesByLog, twins.Places.IsUpgraded) = (true, isUpgraded);
        Assert.Equal("", await twins.RunAsync(Tables));
        await twins.SpreadAsync();
        Assert.InRange(twins.RowsAtHome, 1, 700);
        return twins;
    }

    public long RowsAtHomeOf(params string[] tables) => places.Bench.Database.Schema.Spaces
        .Where(space => tables.Contains(space.Name)).Sum(space => places.Bench.Database.Statistics(space.Id).Rows);

    public async Task SpreadAsync()
    {
        await places.SpreadAsync();
        await Poll.UntilAsync(() => places.Owners.Values.All(owner => owner.PreparedTransactions().Count == 0), "the moves end");
    }

    /// <summary>Returns the rows or the error, which must be the same on both.</summary>
    /// <param name="context">Is shown with a difference.</param>
    public async Task<string> RunAsync(string sql, string context = "")
    {
        string expected = await OutcomeAsync(alone, sql), actual = await OutcomeAsync(Spread, sql).WaitAsync(Patience);
        Assert.True(expected == actual, $"{context}{sql}\nexpected {Start(expected)}\nactual   {Start(actual)}");
        return expected;
    }

    /// <summary>Compares a statement that succeeds, and returns the number of its calls to owners.</summary>
    public async Task<int> CountCallsAsync(string sql)
    {
        places.Calls.Clear();
        Assert.Matches(@"^(\(|$)", await RunAsync(sql));
        return places.Calls.Values.Sum();
    }

    /// <summary>Reading the table also brings the new definition to the owners, which must accept it.</summary>
    public async Task CompareAsync()
    {
        Assert.StartsWith("(0,100,", await RunAsync("select * from t order by k, id"), StringComparison.Ordinal);
        await RunAsync("select id from t where k = 50 and upper(v) = 'V150' and a > 9");
        await RunAsync("select indexdef from pg_indexes where tablename = 't' order by 1");
        await RunAsync("select pg_get_constraintdef(oid) from pg_constraint where conrelid = 't'::regclass order by 1");
    }

    public async ValueTask DisposeAsync()
    {
        await alone.DisposeAsync();
        await Spread.DisposeAsync();
        await single.DisposeAsync();
        await places.DisposeAsync();
    }

    private static string Start(string outcome) => outcome[..Math.Min(outcome.Length, 500)];

    public static async Task<string> OutcomeAsync(SqlClient client, string sql)
    {
        try
        {
            return await client.RunAsync(sql);
        }
        catch (DbException error)
        {
            return $"{error.SqlState} {error.Message} ({error.Detail}) {error.TableName} {error.ColumnName} {error.ConstraintName}";
        }
    }
}
