namespace Picodata.Bench;

/// <summary>
/// Runs a benchmark whose servers optimise each method at its first call, and never recompile it. Four servers on two cores would
/// recompile for about a minute. That would count as their processor time, and favour the ones that started first.
/// The precompiled code is not used either: without recompilation it would stay, and it takes about twice the time.
/// </summary>
internal static class FixedCode
{
    private static readonly string[] Switches = ["DOTNET_TieredCompilation", "DOTNET_ReadyToRun"];

    public static void Run(Func<Task> benchmark)
    {
        (string Name, string? Value)[] before = Array.ConvertAll(Switches, name => (name, Environment.GetEnvironmentVariable(name)));
        Array.ForEach(Switches, name => Environment.SetEnvironmentVariable(name, "0"));
        try
        {
            benchmark().GetAwaiter().GetResult();
        }
        finally
        {
            Array.ForEach(before, old => Environment.SetEnvironmentVariable(old.Name, old.Value));
        }
    }
}
