using System.Reflection;
using System.Reflection.Metadata;
using System.Runtime.Loader;
using Microsoft.Extensions.Logging;
using Picodata.Sql;

namespace Picodata.PluginHost;

/// <summary>
/// Unloads plugins, and logs whether that has worked. The runtime frees code only after several collections. Thread-safe.
/// </summary>
internal sealed class Unloader(ILogger log, TimeProvider time)
{
    /// <summary>The pause between two collections doubles each time, so these take about 25 s.</summary>
    private const int MostCollections = 8;

    private static readonly TimeSpan FirstPause = TimeSpan.FromMilliseconds(100);

    /// <summary>These keep the types that they have seen in static caches.</summary>
    private static readonly string[] CachingAssemblies =
        ["System.Text.Json", "System.ComponentModel.TypeConverter", "Microsoft.Extensions.DependencyInjection.Abstractions"];

    private readonly List<Leaving> leaving = [];

    public void Unload(PluginId id, AssemblyLoadContext context)
    {
        context.Unload();
        lock (leaving)
        {
            leaving.Add(new Leaving(id, new WeakReference(context, trackResurrection: true)));
            if (leaving.Count == 1)
            {
                _ = Detached.Run(WatchAsync);
            }
        }
    }

    /// <summary>Uses the hook by which hot reload empties the same caches.</summary>
    private static void ClearCaches()
    {
        IEnumerable<MethodInfo?> hooks = AssemblyLoadContext.Default.Assemblies
            .Where(assembly => CachingAssemblies.Contains(assembly.GetName().Name))
            .SelectMany(assembly => assembly.GetCustomAttributes<MetadataUpdateHandlerAttribute>())
            .Select(hook => hook.HandlerType.GetMethod("ClearCache", BindingFlags.Static | BindingFlags.Public | BindingFlags.NonPublic));
        foreach (MethodInfo? hook in hooks)
        {
            hook?.Invoke(null, [null]);
        }
    }

    private async Task WatchAsync()
    {
        for (int? fewest = 0; fewest is { } collections; fewest = Review())
        {
            await Task.Delay(FirstPause * (1 << collections), time);
            ClearCaches();

            // A blocking collection would stop heartbeats and commits.
            GC.Collect(GC.MaxGeneration, GCCollectionMode.Forced, blocking: false);
        }
    }

    /// <summary>Returns the fewest collections that a remaining plugin has seen; null when none remains.</summary>
    private int? Review()
    {
        lock (leaving)
        {
            foreach (Leaving one in leaving.ToArray())
            {
                if (!one.Context.IsAlive)
                {
                    log.LogInformation("an unused copy of plugin {Plugin} is unloaded", one.Id);
                    leaving.Remove(one);
                }
                else if (++one.Collections > MostCollections)
                {
                    log.LogWarning("plugin {Plugin} stays in memory: a thread, timer or event handler of it is still alive", one.Id);
                    leaving.Remove(one);
                }
            }

            return leaving.Min(one => (int?)one.Collections);
        }
    }

    private sealed record Leaving(PluginId Id, WeakReference Context)
    {
        public int Collections { get; set; }
    }
}
