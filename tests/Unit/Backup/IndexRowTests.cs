using Picodata.Backup;
using Picodata.Core;
using Picodata.Harness.Disk;
using Picodata.Storage;
using Picodata.Storage.Files;
using Picodata.Unit.Durability;
using Picodata.Unit.Golden;
using Picodata.Unit.Sql.Execution;
using Xunit;

namespace Picodata.Unit.Backup;

/// <summary>Rows of <c>_index</c> stay within what Tarantool reads.</summary>
public sealed class IndexRowTests
{
    private const string Table = "CREATE TABLE t (id int PRIMARY KEY, a int, b int NOT NULL); INSERT INTO t VALUES (1, 2, 3)";

    [Fact]
    public async Task A_row_with_parts_of_both_forms_is_rewritten_at_the_next_start()
    {
        await using SqlBench old = await SqlBench.OpenAsync();
        await RunAsync(old, $"{Table}; CREATE UNIQUE INDEX i ON t (a, b)");
        byte[] written = IndexOf(old).Tuple.ToArray();
        await StoreMixedAsync(old.Database, IndexOf(old));
        Assert.NotEqual(written, IndexOf(old).Tuple.ToArray());

        await using SqlBench started = await SqlBench.OpenAsync(old.Disk.AfterPowerLoss(Survival.Nothing, seed: 1));
        Assert.Equal(written, IndexOf(started).Tuple.ToArray());
        Assert.Equal("23505", await RefusalAsync(started, "INSERT INTO t VALUES (2, 2, 3)"));
    }

    [Fact]
    public async Task A_restore_rewrites_such_a_row_and_copies_the_later_blocks()
    {
        await using SqlBench old = await SqlBench.OpenAsync();
        await RunAsync(old, $"{Table}; CREATE INDEX i ON t (a, b); INSERT INTO t SELECT g, g, g FROM generate_series(2, 20000) AS x(g)");
        byte[] written = IndexOf(old).Tuple.ToArray();
        await StoreMixedAsync(old.Database, IndexOf(old));
        var about = new BackupManifest
        {
            Name = BackupName.Of(1),
            Version = "0.2.0",
            Moment = default,
            ClusterName = "c",
            ClusterUuid = ArchivedHistory.Cluster,
            Instance = "i",
            Replicaset = "r",
        };
        using (DatabaseImage image = old.Database.OpenImage())
        {
            new BackupWriter(old.Disk, Guid.NewGuid).Write(new BackupOrder("/backup", about, ArchivedHistory.Owner, []), image, default);
        }

        var restoration = new Restoration(new StorageEnvironment(old.Disk), Guid.NewGuid, (_, _, _) => { });
        await restoration.RunAsync(new RestoreOrder($"/backup/{about.Name}", "/restored"), default);

        string snapshot = old.Disk.List("/restored").Single(entry => entry.Name.EndsWith(".snap", StringComparison.Ordinal)).Name;
        using LogFileReader reader = LogFileReader.Open(old.Disk, $"/restored/{snapshot}", new LogReadOptions());
        bool hasRow = false;
        while (reader.TryReadBlock(out LogBlock block))
        {
            hasRow |= block.Payload.IndexOf(written) >= 0;
        }

        Assert.True(hasRow);
        Assert.InRange(RowRenumbering.Of(reader.Header)!.Row, 1, reader.RowsRead / 2);
        Assert.Empty(reader.Problems);
    }

    [Fact]
    public async Task Ids_are_reused_and_a_table_has_no_more_indexes_than_Tarantool_allows()
    {
        await using SqlBench bench = await SqlBench.OpenAsync();
        await RunAsync(bench, Table + string.Concat(Enumerable.Range(1, 127).Select(number => $"; CREATE INDEX i{number} ON t (b)")));
        Assert.Equal("54000", await RefusalAsync(bench, "CREATE INDEX more ON t (a)"));
        await RunAsync(bench, "DROP INDEX i5; CREATE INDEX more ON t (a)");
        Assert.Equal(5u, bench.Database.Schema.Space("t")!.Indexes.Single(index => index.Name == "more").Id);
    }

    private static IndexDef IndexOf(SqlBench bench) => bench.Database.Schema.Space("t")!.Indexes[1];

    /// <summary>Writes the second part as an array, as 0.2.0 did for a column that is NOT NULL.</summary>
    private static async Task StoreMixedAsync(Database database, IndexDef index)
    {
        var reader = new MsgPackReader(index.Tuple.Span);
        reader.ReadArrayHead();
        for (int field = 0; field < 5; field++)
        {
            reader.Skip();
        }

        reader.ReadArrayHead();
        reader.Skip();
        byte[] mixed = [.. index.Tuple.Span[..reader.Position], 0x92, (byte)index.Parts[1].Field, 0xa7, .. "integer"u8];
        byte[] key = TestTables.Tuple(index.SpaceId, index.Id);
        using Transaction transaction = database.BeginTransaction(IsolationLevel.ReadCommitted, false);
        transaction.BeginStatement();
        TestTables.Done(transaction.LockRow(SystemSpaces.Index, key));
        TestTables.Done(transaction.Update(SystemSpaces.Index, key, mixed));
        transaction.EndStatement();
        await database.WaitDurableAsync(transaction.Commit(), default);
    }

    private static async Task<string> RefusalAsync(SqlBench bench, string sql) =>
        (await Assert.ThrowsAsync<DbException>(() => RunAsync(bench, sql))).SqlState;

    private static async Task<string> RunAsync(SqlBench bench, string sql)
    {
        await using var client = new SqlClient(bench.Session());
        return await client.RunAsync(sql);
    }
}
