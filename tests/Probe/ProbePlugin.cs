using System.ComponentModel.DataAnnotations;
using System.Text.Json;
using Picodata.Plugins;

namespace Picodata.Probe;

public sealed class ProbePlugin : IPlugin
{
    /// <summary>Waits while the file INSTANCE_DIR.POINT exists, and creates INSTANCE_DIR.POINT.reached to say so.</summary>
    public static void Hold(string point)
    {
        string path = $"{Environment.GetCommandLineArgs().SkipWhile(argument => argument != "--instance-dir").ElementAt(1)}.{point}";
        if (File.Exists(path))
        {
            File.WriteAllText(path + ".reached", "");
            Peers.Poll.Until(() => !File.Exists(path), seconds: 600);
        }
    }

    public void Configure(IPluginBuilder builder)
    {
        Hold("configure");
        builder.AddService<ProbeService, ProbeOptions>("first").AddService<PlainService>("second")
            .ValidateMigrationParameter((key, value) => ArgumentOutOfRangeException.ThrowIfEqual(value, "forbidden", key))
            .ValidateMigrationContext(context => ArgumentOutOfRangeException.ThrowIfEqual(context.ContainsKey("poison"), true, "poison"));
    }
}

public sealed class ProbeOptions
{
    /// <summary>The callback that fails: start, hang, stop, options or role.</summary>
    public required string Fail { get; init; }

    /// <summary>The instance where it fails; empty for all.</summary>
    public string At { get; init; } = "";

    [Range(0, 100)]
    public int Number { get; init; }

    public string Label { get; init; } = "";

    public JsonElement Nested { get; init; }
}

public sealed class PlainService : IPluginService
{
    public Task StartAsync(CancellationToken cancellationToken) => Task.CompletedTask;
}
