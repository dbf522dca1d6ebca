using System.Diagnostics;
using System.Formats.Tar;
using System.IO.Compression;
using System.Security.Cryptography;
using System.Text;
using Picodata.Backup;

namespace Picodata.Server;

/// <summary>The files of the running program, for backups: which program it was, and the program itself.</summary>
internal static class ProgramFiles
{
    /// <summary>Names of the archives in a backup.</summary>
    public const string Program = "program.tar.gz", Share = "share.tar.gz";

    private static readonly Lock Hashing = new();

    private static string? sum;

    /// <summary>
    /// SHA-256 over all files of the program, which tells two builds of one version apart: of the lines that <c>sha256sum</c> prints for them, sorted by their paths (from the program's folder on, with <c>/</c>).
    /// </summary>
    public static string Sha256
    {
        get
        {
            lock (Hashing)
            {
                return sum ??= SumOf(AppContext.BaseDirectory);
            }
        }
    }

    /// <summary>Hashes the files beside the start, before a package can replace them. The next reader of the hash meets a failure again.</summary>
    public static void BeginHashing() => _ = Task.Run(() => Sha256);

    /// <summary>Packs the program. Throws <see cref="IOException"/> if its files are no longer those that run.</summary>
    public static void PackRunning(Stream target, CancellationToken cancel)
    {
        cancel.ThrowIfCancellationRequested();
        Packed(Program, AppContext.BaseDirectory).Write(target);
        if (SumOf(AppContext.BaseDirectory) != Sha256)
        {
            throw new IOException($"the files in {AppContext.BaseDirectory} have changed since the start; restart the instance");
        }
    }

    /// <summary>How this program is started once more. Behind <c>dotnet tool run</c> the process is <c>dotnet</c>, which must be told the assembly.</summary>
    public static ProcessStartInfo Again(IEnumerable<string> arguments) =>
        new(Environment.ProcessPath!, Path.GetFileName(Environment.ProcessPath) == "dotnet" ? arguments.Prepend(typeof(ProgramFiles).Assembly.Location) : arguments);

    /// <param name="withProgram">The program was asked for; unless it came with its own .NET runtime, it needs one where it is unpacked.</param>
    /// <param name="shareDirectory">Goes in whenever it has files.</param>
    public static IReadOnlyList<BackedFolder> ToBackUp(bool withProgram, string? shareDirectory) =>
    [
        .. withProgram ? [Packed(Program, AppContext.BaseDirectory)] : Array.Empty<BackedFolder>(),
        .. Directory.Exists(shareDirectory) && Directory.EnumerateFiles(shareDirectory, "*", SearchOption.AllDirectories).Any() ? [Packed(Share, shareDirectory)] : Array.Empty<BackedFolder>(),
    ];

    private static BackedFolder Packed(string name, string directory) => new(name, PathsIn(directory).Sum(path => new FileInfo(Path.Combine(directory, path)).Length), target =>
    {
        using var packed = new GZipStream(target, CompressionLevel.Fastest, leaveOpen: true);
        using var archive = new TarWriter(packed);
        foreach (string path in PathsIn(directory))
        {
            archive.WriteEntry(Path.Combine(directory, path), path);
        }
    });

    private static IEnumerable<string> PathsIn(string directory) =>
        FilesIn(directory, isTop: true).Select(file => Path.GetRelativePath(directory, file).Replace('\\', '/')).Order(StringComparer.Ordinal);

    /// <summary>An instance may run in the program's folder or below it. Its files are not part of the program.</summary>
    private static IEnumerable<string> FilesIn(string directory, bool isTop)
    {
        if (!Storage.InstanceData.IsIn(new RealFileSystem(), directory))
        {
            return Directory.EnumerateFiles(directory).Concat(Directory.EnumerateDirectories(directory).SelectMany(inner => FilesIn(inner, false)));
        }

        return !isTop ? [] : Directory.EnumerateFiles(directory)
            .Where(file => Path.GetExtension(file) is ".dll" or ".so" or ".pdb" or ".json" || Path.GetFileName(file) is "picodata" or "createdump");
    }

    private static string SumOf(string directory)
    {
        var lines = new StringBuilder();
        foreach (string path in PathsIn(directory))
        {
            using FileStream file = File.OpenRead(Path.Combine(directory, path));
            lines.Append(Convert.ToHexStringLower(SHA256.HashData(file))).Append("  ").Append(path).Append('\n');
        }

        return Convert.ToHexStringLower(SHA256.HashData(Encoding.UTF8.GetBytes(lines.ToString())));
    }
}
