using System.Globalization;

namespace Picodata.Server;

/// <summary>Reads the numbers that Linux publishes for this process in /proc and in its control groups.</summary>
/// <param name="read">Gives a file's text, or null when it is not there.</param>
internal sealed class KernelFiles(Func<string, string?> read)
{
    private const string GroupRoot = "/sys/fs/cgroup";

    public static KernelFiles Own { get; } = new(static path => File.Exists(path) ? File.ReadAllText(path) : null);

    /// <summary>The number after the beginning of a line; null when there is none, or a word such as "max".</summary>
    public long? Number(string path, string beginning = "")
    {
        string? line = read(path)?.Split('\n').FirstOrDefault(line => line.StartsWith(beginning, StringComparison.Ordinal));
        string? word = line?[beginning.Length..].Trim().Split(' ')[0];
        return long.TryParse(word, NumberStyles.None, CultureInfo.InvariantCulture, out long number) ? number : null;
    }

    /// <summary>The process's groups and all groups above them. Some may not exist: a container sees its own group as the root.</summary>
    public IEnumerable<(string Folder, bool IsVersion2)> Groups(string controller)
    {
        foreach (string line in (read("/proc/self/cgroup") ?? "").Split('\n'))
        {
            // A line is hierarchy:controllers:path. Version 2 names no controllers.
            if (line.Split(':', 3) is [_, var controllers, var path] && (controllers == "" || controllers.Split(',').Contains(controller)))
            {
                string folder = controllers == "" ? GroupRoot : $"{GroupRoot}/{controller}";
                yield return (folder, controllers == "");
                foreach (string name in path.Split('/', StringSplitOptions.RemoveEmptyEntries))
                {
                    yield return (folder += $"/{name}", controllers == "");
                }
            }
        }
    }
}
