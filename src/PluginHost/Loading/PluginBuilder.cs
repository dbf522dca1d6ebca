using Microsoft.Extensions.DependencyInjection;
using Picodata.Plugins;

namespace Picodata.PluginHost;

/// <summary>A registered service.</summary>
/// <param name="NewOptions">Reads and validates a configuration in JSON. Null for a service without one.</param>
internal sealed record ServiceDefinition(Type Type, Func<string, IServiceOptions>? NewOptions);

/// <summary>What <see cref="IPlugin.Configure"/> has registered.</summary>
internal sealed class PluginBuilder(string version) : IPluginBuilder
{
    public IServiceCollection Services { get; } = new ServiceCollection();

    public Dictionary<string, ServiceDefinition> Definitions { get; } = [];

    public Action<string, string>? ParameterValidator { get; private set; }

    public Action<IReadOnlyDictionary<string, string>>? ContextValidator { get; private set; }

    public IPluginBuilder AddService<TService>(string name)
        where TService : class, IPluginService => Add(name, new ServiceDefinition(typeof(TService), null));

    public IPluginBuilder AddService<TService, TOptions>(string name)
        where TService : class, IPluginService<TOptions>
        where TOptions : class => Add(name, new ServiceDefinition(typeof(TService), json => new ServiceOptions<TOptions>(json)));

    public IPluginBuilder ValidateMigrationParameter(Action<string, string> validate)
    {
        ParameterValidator += validate;
        return this;
    }

    public IPluginBuilder ValidateMigrationContext(Action<IReadOnlyDictionary<string, string>> validate)
    {
        ContextValidator += validate;
        return this;
    }

    private PluginBuilder Add(string name, ServiceDefinition definition) => Definitions.TryAdd(name, definition)
        ? this
        : throw new InvalidOperationException($"Found more than one service factory for `{name}` ver. `{version}`");
}
