using System.IO.Compression;
using System.Security.Cryptography;
using System.Text;
using Picodata.Sql;

namespace Picodata.PluginHost;

/// <summary>All files of one version of a plugin, in memory. Immutable.</summary>
internal sealed class PluginPackage
{
    /// <summary>Every instance keeps the files in memory, and they are committed in one transaction.</summary>
    private const long MostBytes = 64 << 20;

    private static readonly UTF8Encoding StrictUtf8 = new(false, throwOnInvalidBytes: true);

    private readonly SortedDictionary<string, byte[]> files;

    private PluginPackage(SortedDictionary<string, byte[]> files)
    {
        this.files = files;
        string listing = string.Concat(files.Select(file => $"{Convert.ToHexStringLower(SHA256.HashData(file.Value))}  {file.Key}\n"));
        Digest = Convert.ToHexStringLower(SHA256.HashData(Encoding.UTF8.GetBytes(listing)));
    }

    /// <summary>The SHA-256 of what <c>sha256sum</c> prints for the files, in the order of their relative paths.</summary>
    public string Digest { get; }

    public IEnumerable<string> Paths => files.Keys;

    public static string FolderOf(string shareDirectory, PluginId id) => Path.Combine(shareDirectory, id.Name, id.Version);

    /// <summary>Null when the folder has no manifest. Throws <see cref="IOException"/> and what reading files throws.</summary>
    public static PluginPackage? ReadFolder(string folder)
    {
        if (!File.Exists(Path.Combine(folder, PluginManifest.FileName)))
        {
            return null;
        }

        var files = new SortedDictionary<string, byte[]>(StringComparer.Ordinal);
        long total = 0;
        foreach (string path in Directory.EnumerateFiles(folder, "*", SearchOption.AllDirectories))
        {
            using FileStream file = File.OpenRead(path);
            files[Path.GetRelativePath(folder, path)] = (total += file.Length) <= MostBytes
                ? ReadAll(file, file.Length)
                : throw new IOException($"the files in {folder} have more than {MostBytes >> 20} MiB");
        }

        return new PluginPackage(files);
    }

    /// <summary>Throws <see cref="InvalidDataException"/> unless the archive holds the files with this digest.</summary>
    public static PluginPackage Unpack(byte[] archive, string digest)
    {
        var files = new SortedDictionary<string, byte[]>(StringComparer.Ordinal);
        using var zip = new ZipArchive(new MemoryStream(archive));
        foreach (ZipArchiveEntry entry in zip.Entries.Sum(entry => entry.Length) <= MostBytes ? zip.Entries : [])
        {
            using Stream content = entry.Open();
            files[entry.FullName] = ReadAll(content, entry.Length);
        }

        var package = new PluginPackage(files);
        return package.Digest == digest ? package : throw new InvalidDataException($"the plugin's files do not have the digest {digest}");
    }

    /// <summary>Decodes UTF-8, or UTF-16 with a byte order mark. Throws <see cref="InvalidDataException"/> for other bytes.</summary>
    public static string TextOf(byte[] file)
    {
        try
        {
            using var reader = new StreamReader(new MemoryStream(file), StrictUtf8);
            return reader.ReadToEnd();
        }
        catch (DecoderFallbackException)
        {
            throw new InvalidDataException("the file is not in UTF-8");
        }
    }

    public byte[]? Find(string path) => files.GetValueOrDefault(path.StartsWith("./", StringComparison.Ordinal) ? path[2..] : path);

    public byte[] Pack()
    {
        using var archive = new MemoryStream();
        using (var zip = new ZipArchive(archive, ZipArchiveMode.Create, leaveOpen: true))
        {
            foreach ((string path, byte[] content) in files)
            {
                using Stream entry = zip.CreateEntry(path).Open();
                entry.Write(content);
            }
        }

        return archive.ToArray();
    }

    private static byte[] ReadAll(Stream stream, long length)
    {
        byte[] content = new byte[length];
        stream.ReadExactly(content);
        return content;
    }
}
