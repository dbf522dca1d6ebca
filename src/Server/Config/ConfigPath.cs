using System.Text.RegularExpressions;

namespace Picodata.Server;

/// <summary>Paths as people write them where no shell reads them first.</summary>
internal static partial class ConfigPath
{
    /// <summary>
    /// Replaces <c>~</c> and <c>$NAME</c> at the start, and <c>${NAME}</c> anywhere. <see cref="ConfigException"/> for a variable that is not set,
    /// and for what would become a folder of an odd name in the current directory.
    /// </summary>
    /// <param name="key">The parameter, for errors.</param>
    public static string Expand(string key, string path, Func<string, string?> environment)
    {
        if (Foreign().IsMatch(path))
        {
            throw new ConfigException($"invalid value '{path}' for `{key}`: specify a path on this machine, such as /var/lib/picodata, ~/data or ${{DATA}}/i1");
        }

        return Variable().Replace(path, match =>
        {
            string name = match.Value == "~" ? "HOME" : match.Groups["name"].Value;
            return environment(name) is { Length: > 0 } value
                ? value
                : throw new ConfigException($"invalid value '{path}' for `{key}`: the variable {name} is not set; set it, or write the whole path");
        });
    }

    /// <summary><see cref="ConfigException"/> when the directory, or one above it, is a link to nothing.</summary>
    public static void RequireNoBrokenLink(string directory)
    {
        for (string? path = Path.TrimEndingDirectorySeparator(directory); path is not null && !Directory.Exists(path); path = Path.GetDirectoryName(path))
        {
            if (new FileInfo(path).LinkTarget is { } target)
            {
                throw new ConfigException($"{path} is a link to {target}, and there is no such directory: mount its disk, or create the directory");
            }
        }
    }

    [GeneratedRegex(@"^~|^\$(?<name>\w+)|\$\{(?<name>[^}]*)\}")]
    private static partial Regex Variable();

    [GeneratedRegex(@"^(~[^/]|%\w+%|[A-Za-z]:[\\/]|\.{0,2}\\|\$\(|\{\{)")]
    private static partial Regex Foreign();
}
