using Microsoft.Extensions.Logging;
using Picodata.Core;
using Picodata.Sql;

namespace Picodata.PluginHost;

/// <summary>One service of one version of a plugin.</summary>
/// <param name="Digest">Of the version's files.</param>
internal sealed record ServiceKey(PluginId Plugin, string Digest, string Name)
{
    public override string ToString() => $"{Plugin}.{Name}";
}

/// <summary>Knows whether a service is poisoned, and tells both logs of its life on this instance. Thread-safe.</summary>
internal sealed class ServiceHealth(ServiceKey key, IPluginInstance instance)
{
    /// <summary>The cause for failed callbacks, starts and threads. The next callback that succeeds removes it.</summary>
    public static readonly object Callbacks = new();

    private readonly HashSet<object> causes = [];
    private volatile bool isPoisoned;

    public ILogger Log { get; } = instance.Loggers.CreateLogger("Plugins");

    public bool IsPoisoned => isPoisoned;

    /// <param name="cause">What <see cref="Heal"/> must be called with.</param>
    /// <param name="where">The callback or job.</param>
    public void Poison(object cause, string where, Exception failure)
    {
        Log.LogError(failure, "service {Service} is poisoned: {Where} failed", key, where);
        lock (causes)
        {
            isPoisoned = true;
            if (causes.Add(cause))
            {
                Audit("poison_service", AuditSeverity.High, "is poisoned", ("error", $"{where}: {Callback.Describe(failure)}"));
            }
        }
    }

    public void Heal(object cause)
    {
        lock (causes)
        {
            if (causes.Remove(cause) && causes.Count == 0)
            {
                isPoisoned = false;
                Tell("heal_service", "is no longer poisoned");
            }
        }
    }

    public void Tell(string title, string what)
    {
        Log.LogInformation("service {Service} {What}", key, what);
        Audit(title, AuditSeverity.Medium, what, ("digest", key.Digest));
    }

    private void Audit(string title, AuditSeverity severity, string what, (string, string) field) =>
        instance.Audit.Tell(new AuditEvent(title, severity, "admin", $"service `{key}` {what}")
        {
            Fields = [("name", key.Plugin.Name), ("version", key.Plugin.Version), ("service", key.Name), field],
        });
}
