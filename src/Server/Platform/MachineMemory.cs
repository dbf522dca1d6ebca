namespace Picodata.Server;

/// <summary>How much memory this process can take from the machine and from its control groups (versions 1 and 2).</summary>
internal sealed class MachineMemory(KernelFiles files)
{
    /// <summary>That of this process.</summary>
    public static MachineMemory Own { get; } = new(KernelFiles.Own);

    /// <summary>In bytes; <see cref="long.MaxValue"/> where nobody tells.</summary>
    public long Available => Least("MemAvailable:", LeftIn);

    /// <summary>The most that it can ever have, in bytes; <see cref="long.MaxValue"/> where nobody tells.</summary>
    public long Limit => Least("MemTotal:", LimitOf);

    private long Least(string ofMachine, Func<string, bool, long?> ofGroup) =>
        files.Groups("memory").Select(group => ofGroup(group.Folder, group.IsVersion2))
            .Append(files.Number("/proc/meminfo", ofMachine) << 10).Min() ?? long.MaxValue;

    private long? LimitOf(string group, bool isVersion2) =>
        files.Number(isVersion2 ? $"{group}/memory.max" : $"{group}/memory.limit_in_bytes");

    /// <summary>The system gives up inactive pages of files when memory is wanted, so these count as free.</summary>
    private long? LeftIn(string group, bool isVersion2)
    {
        (string usage, string cache) = isVersion2 ? ("current", "inactive_file ") : ("usage_in_bytes", "total_inactive_file ");
        return LimitOf(group, isVersion2) is { } most && files.Number($"{group}/memory.{usage}") is { } taken
            ? Math.Max(0, most - taken + (files.Number($"{group}/memory.stat", cache) ?? 0))
            : null;
    }
}
