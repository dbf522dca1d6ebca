using System.Diagnostics;
using System.Reflection;
using System.Runtime.ExceptionServices;
using System.Runtime.Loader;
using System.Text.RegularExpressions;
using Picodata.Plugins;
using Picodata.Sql;

namespace Picodata.PluginHost;

/// <summary>
/// Loads a plugin's assemblies from memory. The API and the frameworks are the server's, and all others the plugin's own.
/// </summary>
internal sealed partial class PluginLoadContext(PluginId id, PluginPackage package) : AssemblyLoadContext($"{id}", isCollectible: true)
{
    public static readonly AssemblyName Api = typeof(IPlugin).Assembly.GetName();

    private static readonly HashSet<string?> Shared =
    [
        Api.Name,
        .. ((string)AppContext.GetData("TRUSTED_PLATFORM_ASSEMBLIES")!).Split(Path.PathSeparator).Select(Path.GetFileNameWithoutExtension)
            .Where(name => Framework().IsMatch(name!)),
    ];

    static PluginLoadContext() => ExceptionHandling.SetUnhandledExceptionHandler(Survives);

    /// <summary>An exception has ended a thread, a timer or an <c>async void</c> method of the plugin.</summary>
    public event Action<Exception>? Faulted;

    public Assembly LoadFile(string path) => LoadFromStream(
        new MemoryStream(package.Find(path)!),
        package.Find(Path.ChangeExtension(path, ".pdb")) is { } lines ? new MemoryStream(lines) : null);

    protected override Assembly? Load(AssemblyName name)
    {
        string file = $"{name.Name}.dll";
        string? path = package.Paths.LastOrDefault(path => OfLinux().IsMatch(path) && Path.GetFileName(path) == file)
            ?? (package.Find(file) is null ? null : file);
        return path is null || Shared.Contains(name.Name) ? null : LoadFile(path);
    }

    /// <summary>True keeps the process alive. That is only for an exception that has passed through a plugin's code.</summary>
    private static bool Survives(Exception unhandled)
    {
        PluginLoadContext? context = new[] { unhandled, unhandled.GetBaseException() }
            .SelectMany(exception => new StackTrace(exception).GetFrames()).Select(frame => frame.GetMethod()?.Module.Assembly)
            .OfType<Assembly>().Select(GetLoadContext).OfType<PluginLoadContext>().FirstOrDefault();
        context?.Faulted?.Invoke(unhandled);
        return context is not null;
    }

    [GeneratedRegex(@"^(System|Microsoft\.(Extensions|AspNetCore|Net|Win32))\.")]
    private static partial Regex Framework();

    [GeneratedRegex(@"^runtimes/(linux|unix)/lib/")]
    private static partial Regex OfLinux();
}
