using System.Globalization;

namespace Picodata.Server;

/// <summary>How much memory this process can still take: what the machine has, and what the container, or whatever control group it runs in, leaves of its limit (cgroup v1 and v2).</summary>
/// <param name="read">Gives a file's text, or null when it is not there.</param>
internal sealed class MachineMemory(Func<string, string?> read)
{
    private const string Groups = "/sys/fs/cgroup";

    /// <summary>That of this process.</summary>
    public static MachineMemory Own { get; } = new(static path => File.Exists(path) ? File.ReadAllText(path) : null);

    /// <summary>In bytes; <see cref="long.MaxValue"/> where nobody tells.</summary>
    public long Available => Math.Min(OfMachine("MemAvailable:"), OfGroups(countsUsed: true));

    /// <summary>The most that it can ever have, in bytes; <see cref="long.MaxValue"/> where nobody tells.</summary>
    public long Limit => Math.Min(OfMachine("MemTotal:"), OfGroups(countsUsed: false));

    private long OfMachine(string name) => Number(read("/proc/meminfo"), name) is { } kibibytes ? kibibytes << 10 : long.MaxValue;

    /// <summary>Each group above counts, too.</summary>
    /// <param name="countsUsed">What is used already is not there any more.</param>
    private long OfGroups(bool countsUsed)
    {
        long least = long.MaxValue;
        foreach (string line in (read("/proc/self/cgroup") ?? "").Split('\n', StringSplitOptions.RemoveEmptyEntries))
        {
            // hierarchy:controllers:path; version 2 has no controllers there
            string[] parts = line.Split(':', 3);
            if (parts.Length == 3 && (parts[1].Length == 0 || parts[1].Split(',').Contains("memory")))
            {
                least = Math.Min(least, parts[1].Length == 0
                    ? Left(Groups, parts[2], "memory.max", countsUsed ? ("memory.current", "inactive_file") : null)
                    : Left(Groups + "/memory", parts[2], "memory.limit_in_bytes", countsUsed ? ("memory.usage_in_bytes", "total_inactive_file") : null));
            }
        }

        return least;
    }

    /// <param name="group">As the process is told; in a container its own group may be the root.</param>
    /// <param name="used">Null: what is used does not count. Else the file that tells it, and the line of memory.stat with what the system gives up when it is wanted.</param>
    private long Left(string root, string group, string limit, (string Usage, string Cache)? used)
    {
        long least = long.MaxValue;
        for (string path = group.TrimEnd('/'); ; path = path[..Math.Max(0, path.LastIndexOf('/'))])
        {
            if (Number(read($"{root}{path}/{limit}"), "") is { } most)
            {
                least = Math.Min(least, used is not { } names ? most
                    : Number(read($"{root}{path}/{names.Usage}"), "") is { } taken ? Math.Max(0, most - taken + (Number(read($"{root}{path}/memory.stat"), names.Cache + " ") ?? 0)) : long.MaxValue);
            }

            if (path.Length == 0)
            {
                return least;
            }
        }
    }

    /// <summary>The number behind a line's beginning; null when there is none, or "max".</summary>
    private static long? Number(string? text, string beginning)
    {
        string? line = text?.Split('\n').FirstOrDefault(line => line.StartsWith(beginning, StringComparison.Ordinal));
        return line is not null && long.TryParse(line[beginning.Length..].Trim().Split(' ')[0], NumberStyles.None, CultureInfo.InvariantCulture, out long number) ? number : null;
    }
}
