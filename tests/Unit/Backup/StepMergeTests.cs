using Picodata.Backup;
using Picodata.Harness.Disk;
using Picodata.Storage;
using Picodata.Storage.Files;
using Picodata.Unit.Durability;
using Xunit;

namespace Picodata.Unit.Backup;

/// <summary>A replicaset that gets rows again has an older log, whose rows must not come back on a standby.</summary>
public sealed class StepMergeTests
{
    private const uint Table = SystemSpaces.FirstUserSpace;
    private const long StepStart = 100;

    [Theory]
    [InlineData(StepStart - 10, false)]
    [InlineData(StepStart + 10, false)]
    [InlineData(StepStart + 10, true)]
    public async Task Rows_that_were_truncated_before_the_step_stay_away(long copiedUpTo, bool isAlteredInStep)
    {
        await using Database standby = await Database.OpenAsync(
            new StorageOptions { Directory = "/data" }, new StorageEnvironment(new ModelledDisk(1)), CancellationToken.None);
        byte[] definition;
        using (Transaction creation = standby.BeginTransaction(IsolationLevel.ReadCommitted, readOnly: false))
        {
            creation.BeginStatement();
            TestTables.Create(creation, Table, withSecondary: false);
            Assert.True(creation.TryGetLatest(SystemSpaces.Space, 0, TestTables.Tuple(Table), out ReadOnlySpan<byte> row));
            definition = row.ToArray();
            creation.EndStatement();
            creation.Commit();
        }

        var merge = new StepMerge(isAlteredInStep ? [Logged(StepStart + 1, new RowChange(SystemSpaces.Space, definition))] : []);
        merge.AddPart(
            [
                Logged(1, new RowChange(Table, TestTables.Tuple(1, 10))),
                Logged(2, new RowChange(SystemSpaces.Truncate, TestTables.Tuple(Table, 1)), HomePosition(copiedUpTo)),
                Logged(4, new RowChange(Table, TestTables.Tuple(2, 20))),
            ],
            isNew: true);
        var commit = new ForeignCommit(standby);
        merge.WriteTo(commit);
        await standby.WaitDurableAsync(commit.Commit(), CancellationToken.None);

        Assert.Equal([2L], TestTables.Read(standby, Table).Keys);
    }

    private static SourceTransaction Logged(long lsn, params RowChange[] rows) => new(lsn, default, default, IsChange: true, rows);

    private static RowChange HomePosition(long lsn)
    {
        var row = new MsgPackWriter();
        row.WriteArrayHead(3);
        row.WriteString(KeyFamily.HomePosition.Text);
        row.WriteInt64(1);
        row.WriteInt64(lsn);
        return new RowChange(SystemSpaces.Schema, row.ToArray());
    }
}
