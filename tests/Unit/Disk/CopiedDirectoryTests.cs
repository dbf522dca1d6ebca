using Picodata.Core;
using Picodata.Harness;
using Picodata.Server;
using Picodata.Storage;
using Picodata.Unit.Durability;
using Xunit;

namespace Picodata.Unit.Disk;

/// <summary>A program that copies a directory on the real disk finds every file that it has listed.</summary>
public sealed class CopiedDirectoryTests : IDisposable
{
    private const uint Table = 2000;

    private readonly string root = Directory.CreateTempSubdirectory("picodata-copied-").FullName;

    public void Dispose() => Directory.Delete(root, recursive: true);

    [Fact]
    public void An_unfinished_file_is_not_listed()
    {
        using PendingFile pending = new RealFileSystem().CreatePending(Path.Combine(root, "a"));
        pending.Content.Write(0, "text"u8);
        Assert.Empty(Directory.EnumerateFileSystemEntries(root));
        pending.Commit();
        Assert.Equal("text", File.ReadAllText(Path.Combine(root, "a")));
    }

    [Theory]
    [InlineData(true)]
    [InlineData(false)]
    public async Task Old_files_stay_until_the_copier_ends_or_another_grace_has_passed(bool copierEnds)
    {
        var time = new QuietTime();
        time.Advance(DateTimeOffset.UtcNow.AddDays(1) - time.GetUtcNow());
        var options = new StorageOptions { Directory = root, CheckpointInterval = TimeSpan.Zero, CopyGraceMinFree = 0 };
        await using Database database =
            await Database.OpenAsync(options, new StorageEnvironment(new RealFileSystem()) { Time = time }, default);
        string first = Directory.GetFiles(root, "*.snap").Single();
        using FileStream copier = File.OpenRead(first);

        await CheckpointAsync(database, Table);
        await CheckpointAsync(database, Table + 1);
        Assert.Equal(0, database.CheckpointStatistics.FilesRemoved);

        if (copierEnds)
        {
            await copier.DisposeAsync();
        }
        else
        {
            time.Advance(options.CopyGrace);
        }

        await CheckpointAsync(database, Table + 2);
        await CheckpointAsync(database, Table + 3);
        Assert.False(File.Exists(first));
    }

    private static async Task CheckpointAsync(Database database, uint newTable)
    {
        using (Transaction transaction = database.BeginTransaction(IsolationLevel.ReadCommitted, false))
        {
            TestTables.Create(transaction, newTable, withSecondary: false);
            await database.WaitDurableAsync(transaction.Commit(), default);
        }

        await database.CheckpointAsync(default);
    }
}
