using System.Text;
using Picodata.Cluster;
using Picodata.Core;

namespace Picodata.Server;

/// <summary>
/// The configuration that an instance keeps in its directory, so that a copy of the directory holds it (docs/operate/directory-copies.md).
///
/// C1 <see cref="EffectiveName"/> is a record of the last start. It names the directory that it was written for, and the instance in that
///    directory never reads settings from it. A setting that is removed from the configuration therefore does not stick.
/// C2 In any other directory the file comes from the original. The copy inherits the settings that <see cref="Inheritance"/> allows.
/// C3 The copy keeps these in <see cref="InheritedName"/> for its later starts. A setting leaves that file once it is given explicitly.
/// C4 The inherited file is written before the effective one, so a crash between the two only repeats the inheritance.
/// </summary>
internal sealed class DirectoryConfig(IFileSystem files, string directory)
{
    public const string EffectiveName = "effective-config.yaml", InheritedName = "inherited-config.yaml";

    private const string PlacePrefix = "# directory id: ";

    private const string EffectiveHeader = """
        # The configuration of the last start, without defaults. Every start replaces this file.
        # A copy of this directory inherits the settings, except for the names, addresses and places of the original.

        """;

    private const string InheritedHeader = """
        # Settings from the instance of which this directory is a copy. Every other source of configuration overrides them.
        # You may edit or delete this file.

        """;

    private string EffectivePath => Path.Combine(directory, EffectiveName);

    private string InheritedPath => Path.Combine(directory, InheritedName);

    private string PlaceLine => $"{PlacePrefix}{InstanceIdentity.PlaceOf(files, directory):D}\n";

    /// <summary>What an instance that starts in the directory inherits. Changes nothing.</summary>
    public Inheritance Read()
    {
        if (ReadText(EffectivePath) is { } effective && !effective.Contains(PlaceLine, StringComparison.Ordinal))
        {
            return Inheritance.FromOriginal(Parse(EffectivePath, effective), directory);
        }

        return ReadText(InheritedPath) is { } kept ? Inheritance.FromKept(Parse(InheritedPath, kept), directory) : Inheritance.None;
    }

    /// <summary>Records the configuration of a start that has succeeded.</summary>
    public void Write(InstanceConfig config)
    {
        Keep([.. config.Values.Where(value => value.Source == ConfigSource.Inherited).Select(value => (value.Path, value.Text))]);
        string[] commands = [.. config.Values.Where(value => IsCommand(value.Path, value.Text)).Select(value => value.Path)];
        string withheld = string.Concat(commands.Select(path => $"# {path} is a command, and is left out: it may contain a secret.\n"));
        string yaml = ConfigYaml.Of(config, (path, text) => commands.Contains(path) ? null : Absolute(path, text));
        Replace(EffectivePath, EffectiveHeader + PlaceLine + withheld + yaml);
    }

    /// <summary>For a directory that is restored from a copy. One that has a configuration of its own keeps that.</summary>
    public void InheritFrom(string copy)
    {
        string source = Path.Combine(copy, EffectiveName);
        if (!files.FileExists(EffectivePath) && ReadText(source) is { } effective)
        {
            Keep([.. Inheritance.FromOriginal(Parse(source, effective), copy).Values.Select(value => (value.Key, value.Value))]);
        }
    }

    private static bool IsCommand(string path, string text) =>
        path is "instance.audit" or "instance.log.destination"
            && (text.StartsWith('|') || text.StartsWith("pipe:", StringComparison.Ordinal));

    /// <summary>A copy is started from another current directory.</summary>
    private static string Absolute(string path, string text) =>
        ConfigParameter.Find(path)?.Kind == ConfigKind.Path && text.Length > 0 && !Backup.BackupPath.IsInBucket(text)
            ? Path.GetFullPath(text)
            : text;

    private static IReadOnlyDictionary<string, string> Parse(string file, string text)
    {
        try
        {
            return ConfigYaml.Flatten(text);
        }
        catch (ConfigException wrong)
        {
            throw new ConfigException($"error in '{file}': {wrong.Message}; correct the file, or delete it to start without its settings");
        }
    }

    /// <summary>Files inside the directory are named relative to it, so the inherited file stays right when it is copied.</summary>
    private void Keep((string Path, string Text)[] inherited)
    {
        if (inherited.Length > 0)
        {
            var relative = inherited.Select(value => (value.Path, Inheritance.Inside(directory, value.Path, value.Text) ?? value.Text));
            Replace(InheritedPath, InheritedHeader + ConfigYaml.Of(relative));
        }
        else if (files.FileExists(InheritedPath))
        {
            files.Delete(InheritedPath);
            files.SyncDirectory(directory);
        }
    }

    private string? ReadText(string path)
    {
        if (!files.FileExists(path))
        {
            return null;
        }

        using IFile file = files.OpenRead(path);
        byte[] bytes = new byte[file.Length];
        return Encoding.UTF8.GetString(bytes, 0, file.Read(0, bytes));
    }

    private void Replace(string path, string text)
    {
        if (ReadText(path) != text)
        {
            PendingFile.WriteAll(files, path, Encoding.UTF8.GetBytes(text));
        }
    }
}
