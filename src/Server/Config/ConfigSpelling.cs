namespace Picodata.Server;

/// <summary>Brings a value from the way it was typed to the way it was meant, whatever its source.</summary>
/// <param name="warn">Gets what the operator should hear.</param>
internal sealed class ConfigSpelling(Func<string, string?> environment, string currentDirectory, Action<string> warn)
{
    private const string FilePrefix = "file:";

    /// <summary><see cref="ConfigException"/> where the meaning is in doubt.</summary>
    /// <param name="key">The parameter as it was written, for errors.</param>
    /// <param name="isQuoted">It stood in YAML's quotes: a name is then taken letter by letter.</param>
    public string Read(ConfigParameter parameter, string key, string text, bool isQuoted)
    {
        if (parameter.Kind == ConfigKind.Path)
        {
            return ReadPath(key, text);
        }

        if (parameter.Path is "instance.audit" or "instance.log.destination")
        {
            return ReadDestination(key, text);
        }

        if (parameter.Kind == ConfigKind.Text && isQuoted && !text.Contains(SavedText.Unreadable))
        {
            return text;
        }

        string bare = Bare(key, text);
        return (parameter.Kind, bare.ToLowerInvariant()) switch
        {
            (ConfigKind.Bool, "true" or "yes" or "on" or "1") => "true",
            (ConfigKind.Bool, "false" or "no" or "off" or "0") => "false",
            (ConfigKind.LogLevel or ConfigKind.LogFormat or ConfigKind.ReplicationMode or ConfigKind.WalMode, var word) => word,
            (ConfigKind.AddressList, _) => string.Join(',', bare.Split(',', StringSplitOptions.TrimEntries | StringSplitOptions.RemoveEmptyEntries)),
            _ => bare,
        };
    }

    /// <summary>Without the spaces, line ends and quotes that files of variables leave around a value.</summary>
    private static string Bare(string key, string text)
    {
        if (text.Contains(SavedText.Unreadable))
        {
            throw new ConfigException($"the value of `{key}` is not UTF-8: save it as UTF-8, not as \"ANSI\" or Windows-1251");
        }

        string bare = text.Replace("\u200B", "").Trim();
        return bare switch
        {
            ['"', .., '"'] or ['\'', .., '\''] => bare[1..^1],
            ['“' or '‘' or '„' or '«', ..] => throw new ConfigException($"invalid value {bare} for `{key}`: these are typographic quotes; write \"...\""),
            _ => bare,
        };
    }

    private string ReadDestination(string key, string text)
    {
        string bare = Bare(key, text);
        if (bare.Length == 0 || bare[0] == '|' || bare.StartsWith("pipe:", StringComparison.Ordinal) || bare.StartsWith("syslog:", StringComparison.Ordinal))
        {
            return bare;
        }

        return bare.StartsWith(FilePrefix, StringComparison.OrdinalIgnoreCase)
            ? FilePrefix + ConfigPath.Expand(key, Bare(key, bare[FilePrefix.Length..]), environment)
            : ConfigPath.Expand(key, bare, environment);
    }

    /// <summary>What exists under the name as it is written keeps that name: it may hold the data, and another one would begin an empty cluster.</summary>
    private string ReadPath(string key, string text)
    {
        string literal = Path.Combine(currentDirectory, text);
        if (text.Length == 0 || !Path.Exists(literal))
        {
            return ConfigPath.Expand(key, Bare(key, text), environment);
        }

        if (text != text.Trim() || text[0] is '~' or '"' or '\'' || text.AsSpan().ContainsAny('$', SavedText.Unreadable))
        {
            warn($"`{key}` is used literally, because '{literal}' exists; if you meant another path, stop the instance and move the files there");
        }

        return text;
    }
}
