using System.CommandLine;
using Picodata.Backup;

namespace Picodata.Server;

/// <summary>Options of the commands that work on backups without a server: how an instance says it, object storages are reached here too.</summary>
internal static class BucketOptions
{
    private static readonly (ConfigParameter Parameter, Option<string?> Option)[] All =
    [
        .. ConfigParameter.All.Where(parameter => parameter.Path.StartsWith("instance.s3.", StringComparison.Ordinal))
            .Select(parameter => (parameter, new Option<string?>(parameter.Flags[0]) { HelpName = "VALUE", Description = $"{parameter.Help} [env: {parameter.Environment[0]}]", Recursive = true })),
    ];

    /// <summary>For the command and all below it.</summary>
    public static void AddTo(Command command)
    {
        foreach ((_, Option<string?> option) in All)
        {
            command.Options.Add(option);
        }
    }

    /// <summary>The disk, and buckets.</summary>
    public static ReachableFiles Files(ParseResult parsed, CancellationToken cancel = default) => BucketSettings.From(path => Text(parsed, path)).Files(cancel);

    /// <summary>For a command that has a server do the work: that one reaches object storages by its own configuration, and these would say something that does not happen.</summary>
    public static void Refuse(ParseResult parsed)
    {
        if (Array.Find(All, each => parsed.GetResult(each.Option) is { Implicit: false }) is { Option: { } option, Parameter: { } parameter })
        {
            throw new ConfigException($"{option.Name} has no effect here: the server makes the backup and uses its own `{parameter.Path}`; leave the option out, or start the server with it");
        }
    }

    private static string? Text(ParseResult parsed, string path)
    {
        (ConfigParameter parameter, Option<string?> option) = All.Single(each => each.Parameter.Path == path);
        string? text = parsed.GetValue(option) ?? Environment.GetEnvironmentVariable(parameter.Environment[0]);
        if (text is not null)
        {
            ConfigText.Check(parameter, path, text);
        }

        return text;
    }
}
