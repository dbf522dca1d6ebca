using Microsoft.Extensions.DependencyInjection;

namespace Picodata.Plugins;

/// <summary>The entry point of a plugin. Its folder has exactly one public class with this interface and a default constructor.</summary>
public interface IPlugin
{
    /// <summary>Registers the plugin's services. It runs each time the plugin is loaded, and must have no other effect.</summary>
    void Configure(IPluginBuilder builder);
}

/// <summary>Collects what a plugin offers.</summary>
public interface IPluginBuilder
{
    /// <summary>
    /// The plugin's own dependencies. Each running service gets a container with these, and with <see cref="IServiceContext"/>,
    /// <see cref="IDatabase"/>, <see cref="IServiceCalls"/>, <see cref="IUsers"/>, <c>ILogger&lt;T&gt;</c>, <c>IMeterFactory</c> and
    /// <see cref="TimeProvider"/>. The container is disposed of after the service has stopped.
    /// </summary>
    IServiceCollection Services { get; }

    /// <summary>Registers a service without configuration, under its name in the manifest.</summary>
    IPluginBuilder AddService<TService>(string name)
        where TService : class, IPluginService;

    /// <summary>
    /// Registers a service whose configuration is read into <typeparamref name="TOptions"/> with System.Text.Json, by keys in
    /// snake_case. Data annotations and <c>IValidatableObject</c> validate it. The container also has
    /// <c>IOptionsMonitor&lt;TOptions&gt;</c>, and <c>IOptions&lt;TOptions&gt;</c> with the value at the start.
    /// </summary>
    IPluginBuilder AddService<TService, TOptions>(string name)
        where TService : class, IPluginService<TOptions>
        where TOptions : class;

    /// <summary>Checks each key and value that ALTER PLUGIN ... SET gives the migration context. An exception refuses it.</summary>
    IPluginBuilder ValidateMigrationParameter(Action<string, string> validate);

    /// <summary>Checks the whole migration context before a migration. An exception refuses it.</summary>
    IPluginBuilder ValidateMigrationContext(Action<IReadOnlyDictionary<string, string>> validate);
}
