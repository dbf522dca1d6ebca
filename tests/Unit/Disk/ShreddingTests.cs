using System.Collections.Concurrent;
using Picodata.Core;
using Picodata.Harness;
using Picodata.Peers;
using Picodata.Server;
using Xunit;

namespace Picodata.Unit.Disk;

/// <summary>The rules Q1 to Q5 of <see cref="ShredQueue"/>, and the ways into it.</summary>
public sealed class ShreddingTests : IDisposable
{
    private static readonly byte[] Rows = [.. Enumerable.Repeat("a secret row "u8.ToArray(), 100).SelectMany(row => row)];

    private readonly string root = Directory.CreateTempSubdirectory("shred-").FullName;
    private readonly ConcurrentQueue<AuditEvent> events = [];
    private readonly RealFileSystem disk = new();
    private readonly ManualTime time = new();

    private string[] Queued => Directory.GetFiles(root, ShredName.Prefix + "*");

    public void Dispose() => Directory.Delete(root, recursive: true);

    [Fact]
    public void Six_synced_passes_replace_every_byte()
    {
        string path = Path.Combine(root, "large");
        byte[] content = new byte[(2 << 20) + 77];
        Array.Fill(content, (byte)'s');
        File.WriteAllBytes(path, content);
        var seen = new List<byte[]>();
        using (IFile file = disk.OpenReadWrite(path))
        {
            FileOverwrite.Run(file, () => seen.Add(File.ReadAllBytes(path)));
        }

        byte[][] passes = [.. seen.Where((_, piece) => piece % 2 == 1)];
        Assert.Equal(6, passes.Length);
        Assert.All(passes, pass => Assert.Equal((content.Length, -1), (pass.Length, pass.AsSpan().IndexOf("ssssssssssssssss"u8))));
        Assert.Equal([0xFF, 0x55, 0xAA, 0], passes[1..5].Select(pass => (int)Assert.Single(pass.Distinct())));
        Assert.False(passes[0].AsSpan().SequenceEqual(passes[5]));
    }

    [Fact]
    public async Task Another_process_continues_with_a_file_whose_directory_is_gone()
    {
        string path = Write("backup/1.snap");
        Assert.True(NewQueue().TryTake(path));
        disk.DeleteDirectory(Path.GetDirectoryName(path)!);
        Assert.DoesNotContain(".snap", Assert.Single(Queued), StringComparison.Ordinal);

        await Poll.UntilAsync(() => NewQueue().Run().Count == 0);
        Assert.Empty(Directory.GetFileSystemEntries(root));
        Assert.Equal([$"shredding started for {path}", $"shredding finished for {path}"], events.Select(what => what.Message));
        Assert.All(events, what => Assert.Equal([("filename", path)], what.Fields));
    }

    [Fact]
    public async Task A_file_that_is_being_read_waits_for_its_reader()
    {
        ShredQueue queue = NewQueue();
        using (IFile reader = disk.OpenRead(Write("1.xlog")))
        {
            queue.TryTake(reader.Path);
            Assert.Contains("still open", Assert.Single(queue.Run()), StringComparison.Ordinal);
            Assert.Equal(Rows, ReadAll(reader));
            Assert.Empty(events);
        }

        // A child process that another test starts holds this one's descriptors for a moment.
        await Poll.UntilAsync(() => queue.Run().Count == 0);
        Assert.Equal("shredding_finished", events.Last().Title);
    }

    [Fact]
    public void A_reader_that_never_ends_keeps_its_content()
    {
        ShredQueue queue = NewQueue();
        using IFile reader = disk.OpenRead(Write("1.xlog"));
        queue.TryTake(reader.Path);
        time.Advance(ShredQueue.Patience);
        Assert.Empty(queue.Run());
        Assert.Empty(Queued);
        Assert.Equal(Rows, ReadAll(reader));
        Assert.Equal("shredding_failed", Assert.Single(events).Title);
    }

    [Fact]
    public async Task Other_links_keep_their_content()
    {
        string kept = Write("copy/1.snap"), symbolic = Path.Combine(root, "2.snap");
        File.CreateSymbolicLink(symbolic, kept);
        ShredQueue queue = NewQueue();
        Assert.True(queue.TryLink(kept) && queue.TryTake(symbolic));
        await Poll.UntilAsync(() => queue.Run().Count == 0);
        Assert.Empty(Queued);
        Assert.Equal(Rows, File.ReadAllBytes(kept));
        Assert.Contains("hard link", Assert.Single(events).Fields[1].Value, StringComparison.Ordinal);
    }

    [Theory]
    [InlineData("deleted")]
    [InlineData("replaced")]
    [InlineData("abandoned")]
    public async Task Every_way_to_lose_a_file_below_a_marker_leads_into_the_queue(string way)
    {
        Shredder.Mark(root);
        string path = Write("below/1.snap");
        PendingFile pending = disk.CreatePending(path);
        pending.Content.Write(0, Rows);

        // The reader holds the file in the queue.
        using (disk.OpenRead(way == "abandoned" ? path + RenamedFile.Ending : path))
        {
            Action lose = way == "deleted" ? () => disk.Delete(path) : way == "replaced" ? pending.Commit : pending.Dispose;
            lose();
            Assert.Single(Queued);
        }

        pending.Dispose();
        await Poll.UntilAsync(() => NewQueue().Run().Count == 0 && Queued.Length == 0);
        Assert.Equal(way != "deleted", File.Exists(path));
    }

    [Theory]
    [InlineData("1.snap", false)]
    [InlineData("identity", true)]
    public void Other_files_are_just_removed(string name, bool isMarked)
    {
        if (isMarked)
        {
            Shredder.Mark(root);
        }

        using IFile reader = disk.OpenRead(Write(name));
        disk.Delete(reader.Path);
        Assert.Empty(Queued);
    }

    private static byte[] ReadAll(IFile file)
    {
        byte[] content = new byte[file.Length];
        file.Read(0, content);
        return content;
    }

    private ShredQueue NewQueue() => new(root, events.Enqueue, time);

    private string Write(string name)
    {
        string path = Path.Combine(root, name);
        Directory.CreateDirectory(Path.GetDirectoryName(path)!);
        File.WriteAllBytes(path, Rows);
        return path;
    }
}
