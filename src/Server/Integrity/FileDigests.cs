using System.Security.Cryptography;
using System.Text;

namespace Picodata.Server;

/// <summary>Computes the entries of a list of files. An entry that cannot be read has an empty digest.</summary>
internal static class FileDigests
{
    public const string Program = "program: ", Configuration = "dbms: file ";

    private static readonly EnumerationOptions Everything = new() { AttributesToSkip = 0, IgnoreInaccessible = false };

    /// <summary>
    /// Everything below the program's directory, by relative paths. A program without a runtime of its own includes the one that runs.
    /// </summary>
    public static Dictionary<string, string> OfProgram(string directory)
    {
        var digests = new Dictionary<string, string>(StringComparer.Ordinal);
        AddTree(digests, directory, Program + "file ");
        if (!File.Exists(Path.Combine(directory, "libcoreclr.so")))
        {
            AddTree(digests, FolderOf(typeof(object)), Program + "runtime file ");
            AddTree(digests, FolderOf(typeof(Microsoft.AspNetCore.Builder.WebApplication)), Program + "ASP.NET file ");
        }

        return digests;
    }

    /// <summary>A missing file has no entry.</summary>
    public static Dictionary<string, string> OfConfiguration(IEnumerable<string> paths) =>
        paths.Distinct().Select(path => (Name: Configuration + path, Digest: ContentOf(path))).Where(file => file.Digest is not null)
            .ToDictionary(file => file.Name, file => file.Digest!, StringComparer.Ordinal);

    /// <summary>The files that decide how an instance behaves and whom it trusts. Certificates and secrets are renewed too often.</summary>
    public static IEnumerable<string> UsedBy(InstanceConfig config)
    {
        IEnumerable<string?> trusted = config.Values
            .Where(value => value.Path.EndsWith(".ca_file", StringComparison.Ordinal) || value.Path == "instance.backup_encryption_key")
            .Select(value => value.Text);
        bool inherits = config.Values.Any(value => value.Source == ConfigSource.Inherited);
        string? inherited = inherits ? Path.Combine(config.InstanceDir, DirectoryConfig.InheritedName) : null;
        return trusted.Append(config.ConfigFile).Append(inherited).Where(path => path is { Length: > 0 })
            .Select(path => Path.GetFullPath(path!));
    }

    public static IEnumerable<string> ConfigurationIn(SignedList list) =>
        list.Digests.Keys.Where(name => name.StartsWith(Configuration, StringComparison.Ordinal))
            .Select(name => name[Configuration.Length..]);

    public static Dictionary<string, string> Part(SignedList list, string prefix) =>
        list.Digests.Where(entry => entry.Key.StartsWith(prefix, StringComparison.Ordinal)).ToDictionary(StringComparer.Ordinal);

    private static string FolderOf(Type type) => Path.GetDirectoryName(type.Assembly.Location)!;

    private static void AddTree(Dictionary<string, string> digests, string directory, string prefix)
    {
        foreach (FileSystemInfo entry in new DirectoryInfo(directory).EnumerateFileSystemInfos("*", Everything))
        {
            if (entry is DirectoryInfo { LinkTarget: null })
            {
                AddTree(digests, entry.FullName, $"{prefix}{entry.Name}/");
            }
            else
            {
                // A link to a directory counts by its text, so that no loop is followed.
                digests[prefix + entry.Name] =
                    (entry is FileInfo ? ContentOf(entry.FullName) : null) ?? TextDigest($"link {entry.LinkTarget}");
            }
        }
    }

    /// <summary>Follows links. Null when nothing is there. A pipe or a device is not opened, since that could block.</summary>
    private static string? ContentOf(string path)
    {
        try
        {
            switch (FileStatus.Of(path, followsLinks: true))
            {
                case null:
                    return null;
                case { IsRegular: false }:
                    return TextDigest("no regular file");
            }

            using FileStream file = File.OpenRead(path);
            return Convert.ToHexStringLower(SHA256.HashData(file));
        }
        catch (Exception unreadable) when (unreadable is IOException or UnauthorizedAccessException)
        {
            return "";
        }
    }

    /// <summary>Hashed twice, so that it differs from the digest of a file with this text.</summary>
    private static string TextDigest(string text) =>
        Convert.ToHexStringLower(SHA256.HashData(SHA512.HashData(Encoding.UTF8.GetBytes(text))));
}
