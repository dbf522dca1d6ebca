using Picodata.Harness;
using Picodata.Harness.Disk;
using Picodata.Storage;
using Picodata.Storage.Files;
using Picodata.Unit.Damage;
using Picodata.Unit.Durability;
using Xunit;

namespace Picodata.Unit.Files;

/// <summary>What other versions of Tarantool write differently, and hand-made files with less in them.</summary>
public sealed class OtherVersionsTests
{
    private const string Log = "/data/00000000000000000000.xlog";

    private static readonly Guid Instance = Guid.Parse("11111111-2222-4333-8444-555555555555");

    /// <summary>2.1 writes the rows of several replicas as they come, each transaction in pieces.</summary>
    [Theory]
    [InlineData(true)]
    [InlineData(false)]
    public void Transactions_of_replicas_that_are_mixed_are_put_together(bool isWhole)
    {
        (int Replica, long Lsn, long Transaction, bool IsLast)[] rows = [(1, 1, 1, false), (2, 1, 1, false), (1, 2, 1, false), (2, 2, 1, true), (2, 3, 3, true), (1, 3, 1, true)];
        byte[][] blocks = [.. rows.Take(isWhole ? rows.Length : rows.Length - 1).Select(row =>
        {
            var writer = new MsgPackWriter();
            RowEncoder.WriteTuple(writer, new RowHeader(RequestType.Insert, row.Replica, 0, row.Lsn, 1, row.Transaction, row.IsLast), 600, [0x91, (byte)row.Lsn]);
            return DamagedLog.Block(writer.WrittenSpan);
        })];
        var disk = new ModelledDisk();
        disk.CreateDirectory("/data");
        disk.Place(Log, [.. new LogHeader(LogFileKind.Xlog, Instance, VClock.Empty).Encode(), .. blocks.SelectMany(block => block), .. BlockFormat.EofMarker]);
        using LogFileReader reader = LogFileReader.Open(disk, Log, new LogReadOptions());
        var found = new List<string>();
        while (reader.TryReadTransaction(out LogTransaction transaction))
        {
            found.Add(string.Join(' ', transaction.Rows.ToArray().Select(row => $"{row.Header.ReplicaId}:{row.Header.Lsn}")));
        }

        Assert.Equal(isWhole ? ["2:1 2:2", "2:3", "1:1 1:2 1:3"] : ["2:1 2:2", "2:3"], found);
        Assert.Equal(isWhole ? 0 : 1, reader.Problems.Count(problem => problem.Kind == DamageKinds.TxNoCommitAtEnd));
    }

    /// <summary>Before 1.7 the instance is called Server; later versions than 2.6 begin a snapshot with the state of their elections, and keep another version in the schema.</summary>
    [Fact]
    public async Task Snapshots_of_older_and_later_versions_are_loaded()
    {
        TarantoolDirectory directory = TarantoolDirectory.Named("schema");
        foreach (bool isLater in new[] { false, true })
        {
            ModelledDisk disk = directory.Disk();
            string name = disk.List("/data").First(entry => entry.Name.EndsWith(".snap", StringComparison.Ordinal)).Name;
            DamagedLog snapshot = DamagedLog.Read(name, disk.Fetch("/data/" + name));
            if (isLater)
            {
                // a row of type RAFT: {term: 2, vote: 1}
                snapshot.Blocks.Add(DamagedLog.Block([0x81, 0x00, 0x1e, 0x82, 0x00, 0x02, 0x01, 0x01]));
            }
            else
            {
                snapshot.Header = snapshot.Header.Replace("\nInstance:", "\nServer:").Replace("0.13", "0.12");
            }

            disk.Place("/data/" + name, snapshot.ToArray());
            await using Database database = await OpenAsync(disk);
            Assert.Equal(directory.Instance, database.InstanceUuid);
            Assert.Equal(directory.Clock, database.Clock);
        }
    }

    /// <summary>The rows without which nobody could make a table: who it is, the version, and the four spaces that describe spaces.</summary>
    [Fact]
    public async Task A_snapshot_with_the_fewest_rows_is_loaded_and_written_on()
    {
        uint[] described = [SystemSpaces.Schema, SystemSpaces.Space, SystemSpaces.Index, SystemSpaces.Cluster];
        var rows = new MsgPackWriter();
        long number = 0;
        foreach (BootstrapRow row in BootstrapRows.Create(Instance, Guid.NewGuid()))
        {
            var reader = new MsgPackReader(row.Tuple.Span);
            reader.ReadArrayHead();
            if (row.SpaceId is SystemSpaces.Schema or SystemSpaces.Cluster || (row.SpaceId is SystemSpaces.Space or SystemSpaces.Index && described.Contains((uint)reader.ReadUInt64())))
            {
                RowEncoder.WriteSnapshotRow(rows, number++, 1, false, row.SpaceId, row.Tuple.Span);
            }
        }

        var disk = new ModelledDisk();
        disk.CreateDirectory("/data");
        disk.Place("/data/00000000000000000000.snap", [.. new LogHeader(LogFileKind.Snap, Instance, VClock.Empty).Encode(), .. DamagedLog.Block(rows.WrittenSpan), .. BlockFormat.EofMarker]);
        await using (Database database = await OpenAsync(disk))
        {
            using Transaction transaction = database.BeginTransaction(IsolationLevel.ReadCommitted, readOnly: false);
            TestTables.Create(transaction, 3000, withSecondary: true);
            TestTables.Put(transaction, 3000, 1, 2);
            await database.WaitDurableAsync(transaction.Commit(), CancellationToken.None);
            await database.CheckpointAsync(CancellationToken.None);
        }

        await using Database again = await OpenAsync(disk);
        Assert.Equal(2, TestTables.Read(again, 3000)[1]);
    }

    private static Task<Database> OpenAsync(ModelledDisk disk) => Database.OpenAsync(
        new StorageOptions { Directory = "/data" }, new StorageEnvironment(disk) { Time = new QuietTime(), Random = new Random(1) }, CancellationToken.None);
}
