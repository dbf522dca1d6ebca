using System.CommandLine;
using System.CommandLine.Help;
using System.Text;
using Picodata.Server;
using Xunit;
using static Picodata.Unit.Reference.GeneratedPage;

namespace Picodata.Unit.Reference;

/// <summary>Writes docs/reference/commands.md from the commands that the program parses.</summary>
internal static class CommandReference
{
    /// <summary>These flags of <c>run</c> stand on the page of the configuration.</summary>
    private static readonly HashSet<string> OfParameters = [.. ConfigParameter.All.SelectMany(parameter => parameter.Flags)];

    public static string Write()
    {
        (string Name, Command Command)[] all = [.. Below("picodata", Commands.Create())];
        var page = new StringBuilder(Table("command|what it does", all.Select(one => new[] { $"[{one.Name}](#{one.Name.Replace(' ', '-')})", Plain(one.Command.Description) })));
        foreach ((string name, Command command) in all)
        {
            Option[] options = [.. command.Options.Where(option => !option.Hidden && option is not HelpOption && !(command.Name == "run" && OfParameters.Contains(option.Name)))];
            page.Append($"\n## {name}\n\n    {string.Join(' ', [name, .. command.Arguments.Select(Usage), .. options.Length > 0 ? ["[options]"] : Array.Empty<string>()])}\n");
            page.Append(command.Name == "run" ? "\nIt also takes the [flags of the configuration](configuration.md#the-instance).\n" : "");
            page.Append(Table("argument or option|meaning", [.. command.Arguments.Select(argument => Row(Code(argument.Name), argument)), .. options.Select(option => Row(Usage(option), option))]));
        }

        return page.ToString();
    }

    private static IEnumerable<(string, Command)> Below(string name, Command command) =>
        command.Subcommands.Where(below => !below.Hidden).SelectMany(below => Below($"{name} {below.Name}", below)).Concat(command.Action is null || command is RootCommand ? [] : [(name, command)]);

    private static string Usage(Argument argument)
    {
        string word = argument.Name + (argument.Arity.MaximumNumberOfValues > 1 ? "..." : "");
        return argument.Arity.MinimumNumberOfValues == 0 || argument.HasDefaultValue ? $"[{word}]" : word;
    }

    private static string Usage(Option option)
    {
        string value = option.HelpName ?? "VALUE";
        value = option.ValueType == typeof(bool) ? "" : option.Arity.MinimumNumberOfValues == 0 ? $" [{value}]" : $" {value}";
        return Code([.. option.Aliases, option.Name + value]);
    }

    private static string[] Row(string usage, Symbol symbol)
    {
        Assert.False(string.IsNullOrEmpty(symbol.Description), $"{symbol.Name} has no description");
        object? standard = symbol switch
        {
            Option { HasDefaultValue: true } option => option.GetDefaultValue(),
            Argument { HasDefaultValue: true } argument => argument.GetDefaultValue(),
            _ => null,
        };
        string remark = symbol is Option { Required: true } ? " (required)" : standard is null or bool or Array or "" ? "" : $" [default: {standard}]";
        return [usage, Plain(symbol.Description) + remark];
    }
}
