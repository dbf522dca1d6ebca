namespace Picodata.Bench;

/// <summary>
/// Runs a benchmark whose servers never recompile their code. Four servers on two cores would do that for about a minute. It would count
/// as their processor time, and favour the ones that started first.
/// </summary>
internal static class FixedCode
{
    private const string Tiers = "DOTNET_TieredCompilation";

    public static void Run(Func<Task> benchmark)
    {
        string? before = Environment.GetEnvironmentVariable(Tiers);
        Environment.SetEnvironmentVariable(Tiers, "0");
        try
        {
            benchmark().GetAwaiter().GetResult();
        }
        finally
        {
            Environment.SetEnvironmentVariable(Tiers, before);
        }
    }
}
