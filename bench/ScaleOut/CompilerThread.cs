using Picodata.EndToEnd;

namespace Picodata.Bench;

/// <summary>
/// Measures the thread on which a server's runtime optimises hot methods. That work ends after some time under a load, so it is no cost
/// of a transaction. Turning it off would measure other code than users run, because the optimiser uses profiles of the running process.
/// </summary>
internal static class CompilerThread
{
    private const string Name = ".NET Tiered Com", Timeout = "DOTNET_TC_BackgroundWorkerTimeoutMs";

    /// <summary>Call this before the servers start. Their thread would otherwise end when it is idle, and take its counter along.</summary>
    public static void KeepAlive() => Environment.SetEnvironmentVariable(Timeout, $"{int.MaxValue:x}");

    public static TimeSpan TimeOf(InstanceProcess instance) =>
        TimeSpan.FromTicks(Directory.GetDirectories($"/proc/{instance.ProcessId}/task").Sum(NanosecondsOf) / TimeSpan.NanosecondsPerTick);

    /// <summary>0 for any other thread.</summary>
    private static long NanosecondsOf(string thread)
    {
        try
        {
            return File.ReadAllText($"{thread}/comm").StartsWith(Name, StringComparison.Ordinal)
                ? long.Parse(File.ReadAllText($"{thread}/schedstat").Split(' ')[0])
                : 0;
        }
        catch (IOException)
        {
            return 0; // Another thread has ended since it was listed.
        }
    }
}
