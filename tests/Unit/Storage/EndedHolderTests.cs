using Picodata.Storage;
using Picodata.Unit.Durability;
using Xunit;

namespace Picodata.Unit.Storage;

/// <summary>Which holders of a row lock may belong to a transaction that has ended elsewhere.</summary>
public sealed class EndedHolderTests
{
    private const uint Table = 3000;

    [Theory]
    [InlineData("open", false)]
    [InlineData("branch", true)]
    [InlineData("noted", true)]
    public async Task Only_an_open_local_holder_is_known_to_be_alive(string kind, bool mayHaveEnded)
    {
        var storage = new StorageEnvironment(new Harness.Disk.ModelledDisk());
        await using Database database = await Database.OpenAsync(new StorageOptions { Directory = "/data" }, storage, default);
        using (Transaction setup = Begin())
        {
            TestTables.Create(setup, Table, withSecondary: false);
            setup.Commit();
        }

        using Transaction holder = kind == "branch" ? database.BeginBranch(IsolationLevel.ReadCommitted) : Begin(), waiter = Begin();
        TestTables.Done(holder.LockRow(Table, TestTables.Tuple(1)));
        if (kind == "noted")
        {
            holder.NoteEndElsewhere();
        }

        Assert.Equal(mayHaveEnded, waiter.MayWaitForEnded(waiter.LockRow(Table, TestTables.Tuple(1)).Wait!));

        Transaction Begin() => database.BeginTransaction(IsolationLevel.ReadCommitted, readOnly: false);
    }
}
