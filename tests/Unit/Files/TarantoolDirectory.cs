using System.Formats.Tar;
using System.Globalization;
using System.IO.Compression;
using System.Security.Cryptography;
using System.Text;
using Picodata.Harness.Disk;
using Picodata.Storage.Files;

namespace Picodata.Unit.Files;

/// <summary>A row of a log, as Tarantool's own reader tells it; <see cref="Space"/> is 0 for rows without a body.</summary>
internal readonly record struct ToldRow(RequestType Type, int ReplicaId, long Lsn, uint Space);

/// <summary>A space that Tarantool has after it started on the directory.</summary>
/// <param name="Digest">As <see cref="TarantoolDirectory.DigestOf"/> gives it.</param>
internal sealed record ToldSpace(uint Id, int Count, string Digest, string Name);

/// <summary>
/// A directory that stock Tarantool wrote, with what Tarantool says of it. All are in <c>Tarantool/directories.tar.gz</c>; <c>Tarantool/make.lua</c> says what each is for, and
/// <c>make.sh</c> beside it makes them anew.
/// </summary>
internal sealed class TarantoolDirectory
{
    private static readonly Lazy<Dictionary<string, byte[]>> Entries = new(Unpack);

    private readonly string[][] told;

    private TarantoolDirectory(string name)
    {
        Name = name;
        told = [.. Encoding.UTF8.GetString(Entries.Value.GetValueOrDefault(name + ".txt", [])).Split('\n', StringSplitOptions.RemoveEmptyEntries).Select(line => line.Split(' '))];
    }

    /// <summary>Of those that we can read: all but the one with a space on disk.</summary>
    public static IEnumerable<string> Names => Entries.Value.Keys.Where(path => path.EndsWith(".txt", StringComparison.Ordinal)).Select(path => Path.GetFileNameWithoutExtension(path)).Order(StringComparer.Ordinal);

    public string Name { get; }

    public Guid Instance => Guid.Parse(Told("instance").Single()[1]);

    public Guid Cluster => Guid.Parse(Told("cluster").Single()[1]);

    public VClock Clock => Told("clock").Single().Skip(1).Where(word => word.Length > 0).Select(word => word.Split(':')).Aggregate(
        VClock.Empty, (clock, part) => clock.With(int.Parse(part[0], CultureInfo.InvariantCulture), long.Parse(part[1], CultureInfo.InvariantCulture)));

    public IEnumerable<ToldSpace> Spaces => Told("space").Select(words => new ToldSpace(uint.Parse(words[1], CultureInfo.InvariantCulture), int.Parse(words[2], CultureInfo.InvariantCulture), words[3], words[4]));

    public static TarantoolDirectory Named(string name) => new(name);

    /// <summary>SHA-256 of the sorted SHA-256 sums of all rows, everything in hexadecimal.</summary>
    public static string DigestOf(IEnumerable<byte[]> rows) =>
        Convert.ToHexStringLower(SHA256.HashData(Encoding.ASCII.GetBytes(string.Concat(rows.Select(row => Convert.ToHexStringLower(SHA256.HashData(row))).Order(StringComparer.Ordinal)))));

    /// <summary>Names of its logs with their rows.</summary>
    public IReadOnlyDictionary<string, List<ToldRow>> Logs()
    {
        var logs = new SortedDictionary<string, List<ToldRow>>(StringComparer.Ordinal);
        foreach (string[] words in told)
        {
            if (words[0] == "log")
            {
                logs.Add(words[1], []);
            }
            else if (words[0] == "row")
            {
                logs.Last().Value.Add(new ToldRow(
                    Enum.Parse<RequestType>(words[1], ignoreCase: true), int.Parse(words[2], CultureInfo.InvariantCulture), long.Parse(words[3], CultureInfo.InvariantCulture), words[4] == "-" ? 0 : uint.Parse(words[4], CultureInfo.InvariantCulture)));
            }
        }

        return logs;
    }

    /// <summary>A disk with its files under <c>/data</c>.</summary>
    public ModelledDisk Disk()
    {
        var disk = new ModelledDisk();
        disk.CreateDirectory("/data");
        foreach ((string path, byte[] bytes) in Entries.Value.Where(entry => Path.GetDirectoryName(entry.Key) == Name))
        {
            disk.Place("/data/" + Path.GetFileName(path), bytes);
        }

        return disk;
    }

    private static Dictionary<string, byte[]> Unpack()
    {
        DirectoryInfo root = new(AppContext.BaseDirectory);
        while (!File.Exists(Path.Combine(root.FullName, "Picodata.slnx")))
        {
            root = root.Parent!;
        }

        using FileStream file = File.OpenRead(Path.Combine(root.FullName, "tests/Unit/Files/Tarantool/directories.tar.gz"));
        using var tar = new TarReader(new GZipStream(file, CompressionMode.Decompress));
        var entries = new Dictionary<string, byte[]>();
        while (tar.GetNextEntry(copyData: true) is { } entry)
        {
            if (entry.EntryType is TarEntryType.RegularFile)
            {
                var content = new MemoryStream();
                entry.DataStream?.CopyTo(content);
                entries.Add(entry.Name[2..], content.ToArray());
            }
        }

        return entries;
    }

    private IEnumerable<string[]> Told(string what) => told.Where(words => words[0] == what);
}
