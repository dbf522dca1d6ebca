using Picodata.Sql.Types;

namespace Picodata.Server;

/// <summary>The time zones of the operating system: the folder that TZDIR names, or /usr/share/zoneinfo.</summary>
public sealed class SystemZoneFiles : IZoneFiles
{
    private readonly string folder = Environment.GetEnvironmentVariable("TZDIR") is { Length: > 0 } named ? named : "/usr/share/zoneinfo";

    /// <inheritdoc/>
    public IEnumerable<string> Names()
    {
        if (!Directory.Exists(folder))
        {
            return [];
        }

        // Zones begin with a capital. The rest are tables, and copies such as right/, which counts leap seconds.
        var options = new EnumerationOptions { RecurseSubdirectories = true, MaxRecursionDepth = 2 };
        return Directory.EnumerateFiles(folder, "*", options)
            .Select(path => Path.GetRelativePath(folder, path))
            .Where(name => char.IsAsciiLetterUpper(name[0]));
    }

    /// <inheritdoc/>
    public byte[]? Read(string name)
    {
        try
        {
            return File.ReadAllBytes(Path.Combine(folder, name));
        }
        catch (Exception failure) when (failure is IOException or UnauthorizedAccessException)
        {
            return null;
        }
    }
}
