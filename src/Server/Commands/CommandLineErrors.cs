using System.CommandLine;
using System.CommandLine.Invocation;

namespace Picodata.Server;

/// <summary>Says in one line what is wrong with a command line. The library would print the whole help after its message.</summary>
internal static class CommandLineErrors
{
    /// <summary>Null when the line is right, or names no command at all: then the help is the best answer.</summary>
    public static string? Describe(ParseResult parsed)
    {
        Command command = parsed.CommandResult.Command;
        if (parsed.Action is not ParseErrorAction || (command.Action is null && parsed.UnmatchedTokens.Count == 0))
        {
            return null;
        }

        string help = $"see `{NameOf(command)} --help`";
        if (parsed.UnmatchedTokens is not [var word, ..])
        {
            return $"{parsed.Errors[0].Message.TrimEnd('.')}; {help}";
        }

        bool isFlag = word.StartsWith('-');
        string typed = isFlag ? word.Split('=')[0] : word;
        IEnumerable<string> known = isFlag
            ? command.Options.Where(option => !option.Hidden).SelectMany(option => option.Aliases.Prepend(option.Name))
            : command.Subcommands.Where(below => !below.Hidden).Select(below => below.Name);
        string kind = isFlag ? "unknown option" : command.Subcommands.Count > 0 ? "unknown command" : "unexpected argument";
        return $"{kind} '{typed}'; {(NearestName.Among(known, typed) is { } meant ? $"did you mean '{meant}'?" : help)}";
    }

    private static string NameOf(Command command) =>
        command.Parents.OfType<Command>().FirstOrDefault() is { } parent ? $"{NameOf(parent)} {command.Name}" : "picodata";
}
