using System.Globalization;
using System.Security.Cryptography;

namespace Picodata.Server;

/// <summary>
/// The name of a file that waits in a <see cref="ShredQueue"/>: <c>.shredding-SECONDS-RANDOM-PATH</c>. The former path is escaped, and
/// has no dot, so that nothing takes the file for a snapshot or a log.
/// </summary>
/// <param name="Since">When the file was removed.</param>
/// <param name="Former">Its former path, relative to the queue's directory.</param>
internal sealed record ShredName(DateTimeOffset Since, string Former)
{
    public const string Prefix = ".shredding-";

    private const int LongestPath = 200;

    /// <summary>Null for any other name.</summary>
    public static ShredName? Parse(string name) =>
        name.StartsWith(Prefix, StringComparison.Ordinal) && name.Split('-', 4) is [_, var seconds, { Length: 16 }, var path]
            && uint.TryParse(seconds, NumberStyles.None, CultureInfo.InvariantCulture, out uint since)
            ? new ShredName(DateTimeOffset.FromUnixTimeSeconds(since), Uri.UnescapeDataString(path))
            : null;

    /// <summary>Each call gives another name.</summary>
    public string Draw()
    {
        string path = Uri.EscapeDataString(Former).Replace(".", "%2E", StringComparison.Ordinal);
        string random = RandomNumberGenerator.GetHexString(16, lowercase: true);
        return string.Create(
            CultureInfo.InvariantCulture, $"{Prefix}{Since.ToUnixTimeSeconds()}-{random}-{path[..Math.Min(path.Length, LongestPath)]}");
    }
}
