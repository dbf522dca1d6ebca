using Picodata.Core;

namespace Picodata.Backup;

/// <summary>Where backups stand: a directory's path, or an address in an object storage, <c>s3://BUCKET/PREFIX</c>. Names are appended to either in the same way.</summary>
public static class BackupPath
{
    private const string Scheme = "s3://";

    public static bool IsInBucket(string path) => path.StartsWith(Scheme, StringComparison.Ordinal);

    /// <summary>As <see cref="Path.GetFullPath(string)"/>, which would make a path of an address.</summary>
    public static string Full(string path)
    {
        if (!IsInBucket(path))
            return path.Contains("://", StringComparison.Ordinal) ? throw new BackupException($"{path} is not a valid backup location: specify a directory, or {Scheme}BUCKET/PREFIX") : Path.GetFullPath(path);
        string[] names = path[Scheme.Length..].TrimEnd('/').Split('/');
        return names.All(name => name is not ("" or "." or "..")) ? Scheme + string.Join('/', names) : throw new BackupException($"{path} is not a valid object storage address: use {Scheme}BUCKET/PREFIX");
    }

    /// <summary>As <see cref="Path.GetDirectoryName(string)"/>, which would take one of an address's slashes.</summary>
    internal static string Parent(string path) => Path.GetDirectoryName(path.AsSpan()).ToString();

    /// <summary>The name of an address's bucket, and what follows it: empty for the bucket itself.</summary>
    public static (string Bucket, string Key) Split(string address)
    {
        string rest = address[Scheme.Length..];
        int slash = rest.IndexOf('/', StringComparison.Ordinal);
        return slash < 0 ? (rest, "") : (rest[..slash], rest[(slash + 1)..]);
    }
}
