using System.Diagnostics;
using Picodata.Server;
using Picodata.Storage.Files;

namespace Picodata.Bench;

/// <summary>Receives a row of an archive, and the <see cref="Stopwatch"/> time at which it was seen there.</summary>
internal delegate void ArchivedRow(string path, LogBlock block, in LogRow row, long seenAt);

/// <summary>Notes how the files of an archive grow. Afterwards the files tell when each row arrived.</summary>
internal sealed class ArchiveGrowth
{
    private readonly Dictionary<string, List<(long At, long Length)>> growth = [];
    private readonly string archive;
    private readonly Thread watcher;
    private volatile bool isOver;

    public ArchiveGrowth(string archive)
    {
        this.archive = archive;
        watcher = new Thread(Watch) { IsBackground = true };
        watcher.Start();
    }

    /// <summary>Stops watching, and reads the archive. Nobody may write to it any more.</summary>
    public void Read(ArchivedRow take)
    {
        isOver = true;
        watcher.Join();
        Look();
        foreach (string path in Directory.EnumerateFiles(archive, "*.xlog", SearchOption.AllDirectories).Order(StringComparer.Ordinal))
        {
            using LogFileReader reader = LogFileReader.Open(new RealFileSystem(), path, new LogReadOptions());
            while (reader.TryReadBlock(out LogBlock block))
            {
                long at = growth[path].First(seen => seen.Length >= block.End).At;
                foreach (ref readonly LogRow row in block.Rows)
                {
                    take(path, block, row, at);
                }
            }
        }
    }

    private void Watch()
    {
        for (; !isOver; Thread.Sleep(2))
        {
            Look();
        }
    }

    private void Look()
    {
        var root = new DirectoryInfo(archive);
        foreach (FileInfo file in root.Exists ? root.EnumerateFiles("*.xlog*", SearchOption.AllDirectories).Where(file => file.Exists) : [])
        {
            // A file keeps its length when it gets its name.
            string name = file.FullName.Replace(LogFileName.InProgress, "", StringComparison.Ordinal);
            List<(long At, long Length)> lengths = growth.TryGetValue(name, out List<(long, long)>? known) ? known : growth[name] = [];
            if (lengths.Count == 0 || file.Length > lengths[^1].Length)
            {
                lengths.Add((Stopwatch.GetTimestamp(), file.Length));
            }
        }
    }
}
