using Microsoft.Extensions.Logging;

namespace Picodata.Server;

/// <summary>Files that are read anew while the instance runs, on SIGHUP and on <c>pg_reload_conf()</c>: certificates and their keys. Thread-safe.</summary>
internal sealed class Reloading(ILogger log)
{
    private readonly Lock gate = new();
    private readonly List<(string What, Action Read)> files = [];

    /// <param name="what">For the log.</param>
    /// <param name="read">Throws <see cref="ConfigException"/> and changes nothing when the files cannot be used.</param>
    public void Add(string what, Action read)
    {
        lock (gate)
        {
            files.Add((what, read));
        }
    }

    /// <summary>Reads all of them; what cannot be used stays as it was, and the log says why. True when all could.</summary>
    public bool Run()
    {
        bool isDone = true;
        lock (gate)
        {
            foreach ((string what, Action read) in files)
            {
                try
                {
                    read();
                    log.LogInformation("{What} was reloaded", what);
                }
                catch (ConfigException unusable)
                {
                    isDone = false;
                    log.LogError("{What} was not reloaded: {Reason}", what, unusable.Message);
                }
            }
        }

        return isDone;
    }
}
