using System.ComponentModel.DataAnnotations;
using Picodata.Plugins;

namespace MyPlugin;

public sealed class Plugin : IPlugin
{
    public void Configure(IPluginBuilder builder) => builder.AddService<VisitsService, VisitsOptions>("visits");
}

/// <summary>The service's <c>default_configuration</c> in manifest.yaml.</summary>
public sealed class VisitsOptions
{
    [Range(1, 3650)]
    public required int KeepDays { get; init; }
}
