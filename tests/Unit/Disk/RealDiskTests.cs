using Picodata.Core;
using Picodata.Server;
using Xunit;

namespace Picodata.Unit.Disk;

/// <summary>What only the machine's own disk has: locks, and room that is kept free.</summary>
public sealed class RealDiskTests : IDisposable
{
    private readonly string root = Directory.CreateTempSubdirectory("picodata-disk-").FullName;

    private string Lock => Path.Combine(root, ".lock");

    public void Dispose() => Directory.Delete(root, recursive: true);

    [Fact]
    public void One_at_a_time_works_in_a_directory_and_leaves_it_as_it_was()
    {
        var files = new RealFileSystem();
        using (files.LockDirectory(root))
        {
            Assert.True(File.Exists(Lock));
            Assert.Equal(root, Assert.Throws<DirectoryLockedException>(() => files.LockDirectory(root)).Directory);
            Assert.Empty(File.ReadAllBytes(Lock)); // whoever copies the directory comes past it
        }
        Assert.Empty(Directory.EnumerateFileSystemEntries(root));
        files.LockDirectory(root).Dispose();
    }

    [Fact]
    public void The_file_alone_keeps_others_out_where_a_directorys_lock_is_not_seen()
    {
        // another machine on the same NFS: it sees the regular file's lock only
        using var other = new FileStream(Lock, FileMode.CreateNew, FileAccess.ReadWrite, FileShare.ReadWrite);
        other.Lock(0, 0);
        Assert.Throws<DirectoryLockedException>(() => new RealFileSystem().LockDirectory(root));
        other.Dispose();
        new RealFileSystem().LockDirectory(root).Dispose();
    }

    [Fact]
    public void A_file_that_a_killed_process_left_is_taken_over()
    {
        File.WriteAllText(Lock, "");
        new RealFileSystem().LockDirectory(root).Dispose();
        Assert.False(File.Exists(Lock));
    }

    [Fact]
    public void A_lock_is_had_by_one_of_many_who_come_and_go()
    {
        int inside = 0, turns = 0;
        Parallel.For(0, 8, _ =>
        {
            var files = new RealFileSystem();
            for (int i = 0; i < 200; i++)
            {
                try
                {
                    using IDisposable held = files.LockDirectory(root);
                    Assert.Equal(1, Interlocked.Increment(ref inside));
                    Interlocked.Increment(ref turns);
                    Interlocked.Decrement(ref inside);
                }
                catch (DirectoryLockedException)
                {
                    // another one has it
                }
            }
        });
        Assert.True(turns > 0);
        Assert.Empty(Directory.EnumerateFileSystemEntries(root));
    }

    [Fact]
    public void Kept_room_is_left_to_others_and_what_a_file_has_stays_writable()
    {
        long kept = 0;
        var keeping = new RealFileSystem { KeepsFree = _ => kept };
        using IFile file = keeping.Create(Path.Combine(root, "log"));
        file.Reserve(0, 4096);
        file.Write(0, new byte[100]);
        kept = long.MaxValue / 2;
        file.Write(0, new byte[4096]);
        Assert.Contains("reserved", Assert.Throws<DiskFullException>(() => file.Write(4096, new byte[1])).Message, StringComparison.Ordinal);
        Assert.Throws<DiskFullException>(() => file.Reserve(0, 8192));
        Assert.Equal(0, keeping.AvailableBytes(root));
        using (IFile vote = new RealFileSystem().Create(Path.Combine(root, "vote")))
        {
            vote.Write(0, new byte[8192]);
        }
        file.Truncate(0);
        Assert.Throws<DiskFullException>(() => file.Write(0, new byte[1]));
        kept = 0;
        file.Write(0, new byte[1]);
    }
}
