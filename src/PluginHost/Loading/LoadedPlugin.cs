using System.Reflection.Metadata;
using System.Reflection.PortableExecutable;
using Picodata.Plugins;
using Picodata.Sql;

namespace Picodata.PluginHost;

/// <summary>The code of one version of a plugin. Disposing of it begins the unloading.</summary>
internal sealed class LoadedPlugin(PluginId id, PluginPackage package, Unloader unloader) : IDisposable
{
    public PluginLoadContext Context { get; } = new(id, package);

    /// <summary>Empty before <see cref="Configure"/>.</summary>
    public PluginBuilder Registered { get; } = new(id.Version);

    /// <summary>Finds the entry point and runs it. Throws whatever that throws.</summary>
    /// <param name="services">The names in the manifest.</param>
    public void Configure(IEnumerable<string> services)
    {
        Type[] entries =
        [
            .. package.Paths.Where(UsesApi).Select(path => Context.LoadFromAssemblyName(new(Path.GetFileNameWithoutExtension(path))))
                .SelectMany(assembly => assembly.GetExportedTypes())
                .Where(type => !type.IsAbstract && type.IsAssignableTo(typeof(IPlugin))),
        ];
        if (entries is not [var entry])
        {
            throw new InvalidDataException(entries.Length > 1
                ? $"more than one class implements IPlugin: {string.Join(", ", entries.Select(type => type.FullName))}"
                : "Plugin dynamic library file not found: no .NET assembly in the folder has a public class that implements IPlugin");
        }

        ((IPlugin)Activator.CreateInstance(entry)!).Configure(Registered);
        if (services.Except(Registered.Definitions.Keys).ToArray() is [_, ..] missing)
        {
            throw new InvalidDataException(
                $"Plugin partial load (some of services not found: [\"{string.Join("\", \"", missing)}\"]): the manifest lists them, "
                + $"but Configure calls AddService only for [{string.Join(", ", Registered.Definitions.Keys)}]");
        }
    }

    public void Dispose() => unloader.Unload(id, Context);

    /// <summary>Reads only the metadata. A plugin may be built with an older API than the server's, but not with a newer one.</summary>
    private bool UsesApi(string path)
    {
        if (!path.EndsWith(".dll", StringComparison.Ordinal) || path.Contains('/', StringComparison.Ordinal))
        {
            return false;
        }

        Version? needed = ApiVersionOf(path);
        Version own = PluginLoadContext.Api.Version!;
        return needed > own
            ? throw new InvalidDataException(
                $"Picoplugin version {needed!.ToString(3)} used to build a plugin is incompatible with picodata version {own.ToString(3)}")
            : needed is not null;
    }

    private Version? ApiVersionOf(string path)
    {
        try
        {
            using var file = new PEReader(new MemoryStream(package.Find(path)!));
            MetadataReader? metadata = file.HasMetadata ? file.GetMetadataReader() : null;
            return metadata?.AssemblyReferences.Select(metadata.GetAssemblyReference)
                .Where(reference => metadata.GetString(reference.Name) == PluginLoadContext.Api.Name)
                .Select(reference => reference.Version).FirstOrDefault();
        }
        catch (BadImageFormatException wrong)
        {
            throw new InvalidDataException($"{path} is not a valid assembly: {wrong.Message}");
        }
    }
}
