namespace Picodata.Server;

/// <summary>How many statements may have a thread of their own (docs/operate/sizing.md).</summary>
internal static class ThreadBudget
{
    /// <summary>The default of max_connections fits into any memory limit.</summary>
    private const long LeastForMemory = 1024;

    private const long Least = 16, Most = 1 << 20;

    /// <param name="memoryLimit">Of the process, in bytes. No share counts the first pages of a thread's stack.</param>
    public static int ForStatements(long memoryLimit, int cores, KernelFiles files)
    {
        long tasks = files.Groups("pids").Select(group => files.Number($"{group.Folder}/pids.max"))
            .Append(files.Number("/proc/self/limits", "Max processes")).Min() ?? long.MaxValue;

        // The rest is for the pool, the polling threads, the helpers of batches, the log, and child processes.
        long kept = Math.Max(128 + (2L * cores), tasks / 8);
        return (int)Math.Clamp(Math.Min(tasks - kept, Math.Max(LeastForMemory, memoryLimit >> 20)), Least, Most);
    }
}
