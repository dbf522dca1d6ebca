using System.Collections.Concurrent;

namespace Picodata.Sql.Types;

/// <summary>The files of the IANA time zone database.</summary>
public interface IZoneFiles
{
    /// <summary>Names of all files, such as <c>Europe/Moscow</c>. Files that are no zones may be among them.</summary>
    IEnumerable<string> Names();

    /// <summary>The bytes of a file that <see cref="Names"/> has listed; null when it cannot be read.</summary>
    byte[]? Read(string name);
}

/// <summary>Zones by their IANA names, in any case. Each file is read once. Safe for all threads.</summary>
public sealed class ZoneDatabase(IZoneFiles files)
{
    private readonly Lazy<HashSet<string>> names = new(() => new(files.Names(), StringComparer.OrdinalIgnoreCase));
    private readonly ConcurrentDictionary<string, SessionTimeZone?> zones = new();

    /// <summary>The database of the process, set when it starts. Without one, only offsets and POSIX rules are zones.</summary>
    public static ZoneDatabase? Current { get; set; }

    internal IEnumerable<SessionTimeZone> All => names.Value.Select(Find).OfType<SessionTimeZone>();

    internal SessionTimeZone? Find(string name)
    {
        if (!names.Value.TryGetValue(name, out string? known))
        {
            return null;
        }

        if (!zones.TryGetValue(known, out SessionTimeZone? zone) && files.Read(known) is { } bytes)
        {
            zone = zones[known] = ZoneRules.Read(bytes) is { } rules ? new SessionTimeZone(known, rules) : null;
        }

        return zone;
    }
}
