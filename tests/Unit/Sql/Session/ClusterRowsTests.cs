using Picodata.Core;
using Picodata.Sql;
using Picodata.Storage;
using Picodata.Unit.Golden;
using Xunit;

namespace Picodata.Unit.Sql.Session;

/// <summary>Rows that the cluster decides on, changed by a statement.</summary>
public sealed class ClusterRowsTests
{
    private const string Change = "UPDATE _pico_replicaset SET target_master_name = 'another'";

    /// <summary>The change itself deposes the instance that the session runs on, before it can answer: the answer holds all the same, and what rests on rows here is refused.</summary>
    [Theory]
    [InlineData(false)]
    [InlineData(true)]
    public async Task Who_makes_another_instance_primary_hears_that_it_is_done(bool isExtended)
    {
        await using SqlBench bench = await SqlBench.OpenAsync(makeCluster: database => new DeposingCluster(database));
        await using ISqlSession session = bench.Session();
        var output = new TextOutput(session);
        await (isExtended ? RunExtendedAsync(session, output) : session.SimpleQueryAsync(Change, output, CancellationToken.None).AsTask());
        Assert.Equal("UPDATE 1\n", output.Take());
        DbException refused = await Assert.ThrowsAsync<DbException>(() => session.SimpleQueryAsync("SELECT name FROM _pico_replicaset", output, CancellationToken.None).AsTask());
        Assert.Equal(DeposingCluster.Refusal, refused.Message);
    }

    [Fact]
    public async Task Rows_shown_behind_the_change_in_one_message_are_refused()
    {
        await using SqlBench bench = await SqlBench.OpenAsync(makeCluster: database => new DeposingCluster(database));
        await using ISqlSession session = bench.Session();
        DbException refused = await Assert.ThrowsAsync<DbException>(
            () => session.SimpleQueryAsync($"{Change}; SELECT name FROM _pico_replicaset", new TextOutput(session), CancellationToken.None).AsTask());
        Assert.Equal(DeposingCluster.Refusal, refused.Message);
    }

    [Theory]
    [InlineData("SELECT * FROM t", SqlStates.SerializationFailure)]
    [InlineData("BEGIN; INSERT INTO t VALUES (1)", SqlStates.SerializationFailure)]
    [InlineData("INSERT INTO t VALUES (1)", SqlStates.StatementCompletionUnknown)]
    [InlineData("BEGIN; INSERT INTO t VALUES (1); COMMIT; SELECT 1", SqlStates.StatementCompletionUnknown)]
    public async Task A_deposed_primary_says_40003_only_for_a_commit(string sql, string state)
    {
        Database? database = null;
        await using SqlBench bench = await SqlBench.OpenAsync(makeCluster: opened => new DeposingCluster(database = opened));
        await using ISqlSession session = bench.Session();
        await session.SimpleQueryAsync("CREATE TABLE t (id int PRIMARY KEY)", new TextOutput(session), CancellationToken.None);
        database!.SetAnswerGate(new DeposingCluster(database));
        DbException refused = await Assert.ThrowsAsync<DbException>(() => session.SimpleQueryAsync(sql, new TextOutput(session), CancellationToken.None).AsTask());
        Assert.Equal(state, refused.SqlState);
    }

    private static async Task RunExtendedAsync(ISqlSession session, TextOutput output)
    {
        await session.ParseAsync("", Change, [], CancellationToken.None);
        IPortal portal = await session.BindAsync("", "", [], [], CancellationToken.None);
        await session.ExecuteAsync(portal, 0, output, CancellationToken.None);
        await session.SyncAsync(output, CancellationToken.None);
    }

    /// <summary>A cluster that has another primary as soon as it has agreed.</summary>
    private sealed class DeposingCluster(Database database) : IClusterRows, IAnswerGate
    {
        public const string Refusal = "not primary any more";

        public bool IsOpen => false;

        public ValueTask WaitOpenAsync(CancellationToken cancel) => throw new DbException(SqlStates.StatementCompletionUnknown, Refusal);

        public ValueTask<bool> ChangeAsync(string table, IReadOnlyList<ChangedRow> rows, CancellationToken cancel)
        {
            Assert.Single(rows);
            database.SetAnswerGate(this);
            return ValueTask.FromResult(true);
        }

        public ValueTask RequireInSyncAsync(IReadOnlyList<string> tiers, int count, CancellationToken cancel) => throw new NotSupportedException();

        public void Govern(string parameter, double value, double standard)
        {
        }
    }
}
