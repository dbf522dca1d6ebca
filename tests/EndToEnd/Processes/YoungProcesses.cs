using System.Runtime.CompilerServices;

namespace Picodata.EndToEnd;

/// <summary>Most processes that tests start live for seconds, and would spend a quarter of their CPU time on optimising code.</summary>
internal static class YoungProcesses
{
    /// <summary>A method is compiled again after 4,096 calls instead of 30. Hot code reaches the same tiers as in production.</summary>
    [ModuleInitializer]
    internal static void OptimiseOnlyHotCode() => Environment.SetEnvironmentVariable("DOTNET_TC_CallCountThreshold", "0x1000");
}
