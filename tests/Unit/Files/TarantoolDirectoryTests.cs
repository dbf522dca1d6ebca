using Picodata.Harness;
using Picodata.Harness.Disk;
using Picodata.Storage;
using Picodata.Storage.Files;
using Picodata.Unit.Durability;
using Xunit;

namespace Picodata.Unit.Files;

/// <summary>Promise P5: directories of Tarantool are read to the row, recovered to the state that it has itself, and written on.</summary>
public sealed class TarantoolDirectoryTests
{
    public static IEnumerable<TheoryDataRow<string>> Names => TarantoolDirectory.Names.Select(name => new TheoryDataRow<string>(name));

    [Theory]
    [MemberData(nameof(Names))]
    public void Logs_have_the_rows_that_tarantool_reads(string name)
    {
        TarantoolDirectory directory = TarantoolDirectory.Named(name);
        ModelledDisk disk = directory.Disk();
        foreach ((string log, List<ToldRow> told) in directory.Logs())
        {
            var found = new List<ToldRow>();
            using LogFileReader reader = LogFileReader.Open(disk, "/data/" + log, new LogReadOptions { Parallelism = 2 });
            long next = reader.HeaderLength;
            while (reader.TryReadBlock(out LogBlock block))
            {
                Assert.Equal(next, block.Offset);
                next += block.StoredSize;
                Assert.All(block.Rows.ToArray(), row => Assert.Null(row.Body.Problem));
                found.AddRange(block.Rows.ToArray().Select(row => new ToldRow(row.Header.Type, row.Header.ReplicaId, row.Header.Lsn, row.Body.SpaceId)));
            }

            Assert.Equal(told, found);
            Assert.Equal(next, reader.End!.ValidBytes);
            Assert.Equal(disk.Fetch("/data/" + log).AsSpan().EndsWith(BlockFormat.EofMarker), reader.End.IsFinished);
            Assert.False(reader.IsDamaged);
        }
    }

    [Theory]
    [MemberData(nameof(Names))]
    public void Rows_are_found_in_whole_transactions(string name)
    {
        TarantoolDirectory directory = TarantoolDirectory.Named(name);
        ModelledDisk disk = directory.Disk();
        foreach ((string log, List<ToldRow> told) in directory.Logs())
        {
            using LogFileReader reader = LogFileReader.Open(disk, "/data/" + log, new LogReadOptions());
            int rows = 0;
            while (reader.TryReadTransaction(out LogTransaction transaction))
            {
                rows += transaction.Rows.Length;
                Assert.Single(transaction.Rows.ToArray().Select(row => row.Header.TransactionId).Distinct());
                Assert.True(transaction.Rows[^1].Header.IsLast);
            }

            Assert.Equal(told.Count, rows);
        }
    }

    [Theory]
    [MemberData(nameof(Names))]
    public async Task A_directory_is_recovered_to_the_row_and_written_on(string name)
    {
        TarantoolDirectory directory = TarantoolDirectory.Named(name);
        ModelledDisk disk = directory.Disk();
        VClock reached = directory.Clock;
        for (int start = 0; start < 2; start++)
        {
            await using Database database = await OpenAsync(disk);
            Assert.Equal(directory.Instance, database.InstanceUuid);
            Assert.Equal(reached, database.Clock);
            Assert.Equal(reached.Signature, database.DurableLsn);
            using (ReadView view = database.Engine.OpenReadView())
            {
                Assert.Equal(directory.Spaces, directory.Spaces.Select(space => Found(view, space)));
            }

            await WriteAsync(database);
            reached = database.Clock;
        }
    }

    /// <summary>The copy was made while Tarantool wrote and rotated: it holds a state that there was.</summary>
    [Fact]
    public async Task A_copy_of_a_running_tarantool_holds_one_moment()
    {
        await using Database database = await OpenAsync(TarantoolDirectory.Named("copied").Disk());
        using ReadView view = database.Engine.OpenReadView();
        long[][] rows = [.. Rows(view, 700).Select(Numbers)];
        Assert.Equal([0, rows.Length - 1, rows.Skip(1).Sum(row => row[1])], rows[0]);
        Assert.Equal(Enumerable.Range(1, rows.Length - 1).Select(id => (long)id), rows.Skip(1).Select(row => row[0]));
    }

    [Fact]
    public async Task A_space_on_disk_is_refused_by_name()
    {
        Exception refusal = await Assert.ThrowsAnyAsync<Exception>(() => OpenAsync(TarantoolDirectory.Named("vinyl").Disk()));
        Assert.Contains("vinyl", refusal.Message, StringComparison.Ordinal);
    }

    private static ToldSpace Found(ReadView view, ToldSpace space)
    {
        List<byte[]> rows = Rows(view, space.Id);
        return new ToldSpace(space.Id, rows.Count, TarantoolDirectory.DigestOf(rows), view.Schema.Space(space.Id)!.Name);
    }

    private static List<byte[]> Rows(ReadView view, uint space)
    {
        var rows = new List<byte[]>();
        using IndexCursor cursor = view.OpenCursor(space);
        while (cursor.MoveNext())
        {
            rows.Add(cursor.Current.ToArray());
        }

        return rows;
    }

    private static long[] Numbers(byte[] row)
    {
        var reader = new MsgPackReader(row);
        long[] numbers = new long[reader.ReadArrayHead()];
        for (int at = 0; at < numbers.Length; at++)
        {
            numbers[at] = reader.ReadInt64();
        }

        return numbers;
    }

    private static async Task WriteAsync(Database database)
    {
        using Transaction transaction = database.BeginTransaction(IsolationLevel.ReadCommitted, readOnly: false);
        TestTables.Create(transaction, (uint)(3000 + database.Clock.Signature), withSecondary: true);
        await database.WaitDurableAsync(transaction.Commit(), CancellationToken.None);
    }

    private static Task<Database> OpenAsync(ModelledDisk disk) => Database.OpenAsync(
        new StorageOptions { Directory = "/data" }, new StorageEnvironment(disk) { Time = new QuietTime(), Random = new Random(1) }, CancellationToken.None);
}
