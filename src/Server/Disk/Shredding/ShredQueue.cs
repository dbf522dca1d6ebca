using System.Runtime.InteropServices;
using Microsoft.Extensions.Logging;
using Picodata.Core;

namespace Picodata.Server;

/// <summary>
/// The removed files of one directory tree that still have to be overwritten (docs/operate/shredding.md). Thread-safe.
///
/// Q1 A file enters by a rename to a <see cref="ShredName"/> in the tree's top directory. The names are the only state, so any process
///    continues after a crash.
/// Q2 The rename is durable before the first byte is overwritten. A power loss never brings back a former name with destroyed content.
/// Q3 A file that is open elsewhere waits. This also keeps two processes from working on the same file.
/// Q4 A file with another hard link is never written.
/// Q5 A file that cannot be overwritten is removed, with the event <c>shredding_failed</c>: at once if waiting cannot help, otherwise
///    after <see cref="Patience"/>.
/// </summary>
internal sealed class ShredQueue(string directory, Action<AuditEvent> tell, TimeProvider time)
{
    public static readonly TimeSpan Patience = TimeSpan.FromHours(1);

    private const int Renames = 4;

    /// <summary>With less of the disk free, the space matters more than the latency of commits.</summary>
    private const double LowSpace = 0.2;

    private readonly RealFileSystem disk = new();
    private readonly Lock running = new();

    /// <summary>Whether it leaves half of the disk's time to others.</summary>
    public bool IsPaced { get; set; }

    public static AuditEvent Failed(string path, string error) =>
        Event("failed", path) with { Fields = [("filename", path), ("error", error)] };

    public static void WarnOfFailure(AuditEvent what, ILogger log)
    {
        if (what.Fields is [_, ("error", var error)])
        {
            log.LogWarning("{What}: {Reason}", what.Message, error);
        }
    }

    /// <summary>Q1. False when the file is on another file system.</summary>
    public bool TryTake(string path) => Posix.rename(path, NameFor(path)) == 0
        || (Marshal.GetLastPInvokeError() is var errno and not Posix.OtherDevice ? throw Posix.Error("rename", path, errno) : false);

    /// <summary>
    /// Q1 for a file that is about to be replaced. The caller keeps it open until then (Q3). False when it cannot have a link here.
    /// </summary>
    public bool TryLink(string path) => Posix.linkat(Posix.AtCurrentDirectory, path, Posix.AtCurrentDirectory, NameFor(path), 0) == 0;

    /// <summary>Shreds the files that can be shredded now, oldest first. Returns the others, each with the reason.</summary>
    public IReadOnlyList<string> Run()
    {
        lock (running)
        {
            var waiting = new List<string>();
            foreach (FileEntry entry in disk.List(directory))
            {
                if (!entry.IsDirectory && ShredName.Parse(entry.Name) is { } name
                    && Process(Path.Combine(directory, entry.Name), name) is { } reason)
                {
                    waiting.Add($"{FormerPath(name)}: {reason}");
                }
            }

            return waiting;
        }
    }

    private static AuditEvent Event(string stage, string path) =>
        new($"shredding_{stage}", AuditSeverity.Low, "admin", $"shredding {stage} for {path}") { Fields = [("filename", path)] };

    private string NameFor(string path) =>
        Path.Combine(directory, new ShredName(time.GetUtcNow(), Path.GetRelativePath(directory, path)).Draw());

    private string FormerPath(ShredName name) => Path.Combine(directory, name.Former);

    /// <summary>Null when the file is gone, else why it waits.</summary>
    private string? Process(string path, ShredName name)
    {
        try
        {
            return Attempt(path, name);
        }
        catch (FileNotFoundException)
        {
            return null; // Another process has shredded it.
        }
        catch (IOException failure)
        {
            return failure is DiskFullException ? GiveUp(path, name, failure.Message) : Postpone(path, name, failure.Message);
        }
    }

    private string? Attempt(string path, ShredName name)
    {
        if (FileStatus.Of(path) is not { IsRegular: true })
        {
            _ = Posix.unlink(path);
            return null;
        }

        int descriptor = Posix.Retry(() => Posix.open(path, Posix.ReadWrite | Posix.NoFollow | Posix.CloseOnExec, 0), "open", path);
        using var file = new PosixFile(path, descriptor);
        switch (Posix.HasOtherOpeners(descriptor))
        {
            case true:
                return Postpone(path, name, "the file is still open elsewhere");
            case null:
                return GiveUp(path, name, "the file system does not tell whether another process reads the file");
        }

        if (FileStatus.Of(path) is not { } status)
        {
            return null;
        }

        if (status.Links > 1)
        {
            return GiveUp(path, name, "the file has another hard link, which keeps its content");
        }

        Shred(file, name);
        return null;
    }

    private void Shred(PosixFile file, ShredName name)
    {
        string former = FormerPath(name), path = file.Path;
        SyncNames(former);
        tell(Event("started", former));
        long begun = time.GetTimestamp();
        FileOverwrite.Run(file, () =>
        {
            if (IsPaced && disk.AvailableBytes(directory) > disk.TotalBytes(directory) * LowSpace)
            {
                Thread.Sleep(time.GetElapsedTime(begun));
            }

            begun = time.GetTimestamp();
        });
        file.Truncate(0);
        for (int round = 0; round < Renames; round++)
        {
            string next = Path.Combine(directory, (name with { Former = new string('0', Renames - round) }).Draw());
            Posix.Retry(() => Posix.rename(path, next), "rename", path);
            path = next;
        }

        Posix.Retry(() => Posix.unlink(path), "unlink", path);
        tell(Event("finished", former));
    }

    /// <summary>Q2. The file's former directory may have been removed too.</summary>
    private void SyncNames(string former)
    {
        for (string? above = Path.GetDirectoryName(former); above?.Length > directory.Length; above = Path.GetDirectoryName(above))
        {
            try
            {
                disk.SyncDirectory(above);
                break;
            }
            catch (FileNotFoundException)
            {
                // Its parent holds the removal.
            }
        }

        disk.SyncDirectory(directory);
    }

    private string? Postpone(string path, ShredName name, string reason) =>
        time.GetUtcNow() - name.Since < Patience ? reason : GiveUp(path, name, reason);

    private string? GiveUp(string path, ShredName name, string reason)
    {
        if (Posix.unlink(path) != 0)
        {
            return Posix.Error("unlink", path) is var failure and not FileNotFoundException ? failure.Message : null;
        }

        tell(Failed(FormerPath(name), reason));
        return null;
    }
}
