using System.Globalization;
using Picodata.Server;
using Picodata.Sql;
using Xunit;
using static Picodata.Unit.Reference.GeneratedPage;

namespace Picodata.Unit.Reference;

/// <summary>Writes docs/reference/configuration.md and parameters.md from the tables that the server reads its settings by.</summary>
internal static class ParameterReference
{
    public static string Configuration()
    {
        ConfigParameter[] current = [.. ConfigParameter.All.Where(parameter => parameter.ReplacedBy is null)];
        const string Head = "key, flag, variable|value|default|meaning";
        return "\n## The cluster\n" + Table(Head, current.Where(parameter => parameter.Path.StartsWith("cluster.", StringComparison.Ordinal)).Select(Row))
            + "\n## A tier\n\nKeys under `cluster.tier.NAME`.\n" + Table("key|value|default|meaning", ConfigParameter.OfTier.Select(Row))
            + "\n## The instance\n" + Table(Head, current.Where(parameter => !parameter.Path.StartsWith("cluster.", StringComparison.Ordinal)).Select(Row))
            + $"\n## A plugin's listener\n\nKeys under `{PluginListener.Section}`.\n"
            + Table("key|value|default|meaning", PluginListener.Parameters.Select(Row))
            + "\n## Older spellings\n" + Table("still accepted|for the key", OlderSpellings(current))
            + $"\n## Keys of Picodata without an effect\n\nThey are accepted with a warning, unless they ask for logs or snapshots outside of the working directory.\n\n{Code(OriginalKeys.All.Select(key => key.Path))}.\n";
    }

    public static string OfAlterSystem()
    {
        ILookup<bool, SystemParameter> ofTier = SystemParameter.All.Where(parameter => parameter.WithoutEffect is null).ToLookup(parameter => parameter.IsOfTier);
        const string Head = "parameter|type|default|meaning";
        IEnumerable<string[]> idle = SystemParameter.All.Where(parameter => parameter.WithoutEffect is not null).GroupBy(parameter => parameter.WithoutEffect!)
            .Select(alike => new[] { Code(alike.Select(parameter => parameter.Name)), alike.Key });
        return "\n## Of the cluster\n" + Table(Head, ofTier[false].Select(Row))
            + "\n## Of a tier\n" + Table(Head, ofTier[true].Select(Row))
            + "\n## Without an effect\n\nPicodata's scripts set these. The value is kept, and a notice gives the reason.\n" + Table("parameter|why", idle);
    }

    private static IEnumerable<string[]> OlderSpellings(ConfigParameter[] current) =>
        from parameter in current
        let keys = ConfigParameter.All.Where(older => older.ReplacedBy == parameter.Path).Select(older => older.Path)
        let spellings = Code([.. keys, .. parameter.Flags.Skip(1), .. parameter.Environment.Skip(1)])
        where spellings.Length > 0
        select new[] { spellings, Code(parameter.Path) };

    private static string[] Row(ConfigParameter parameter)
    {
        Assert.False(parameter.Help.Length == 0, $"{parameter.Path} has no help");
        string names = string.Join("<br>", parameter.Flags.Take(1).Concat(parameter.Environment.Take(1)).Prepend(parameter.Path).Select(name => Code(name)));
        string value = parameter.Kind is ConfigKind.LogFormat or ConfigKind.ReplicationMode or ConfigKind.WalMode ? "TEXT" : RunCommand.HelpName(parameter.Kind);
        return [names, value, Code(parameter.Default), Plain(parameter.Help)];
    }

    private static string[] Row(SystemParameter parameter)
    {
        Assert.False(parameter.Help.Length == 0, $"{parameter.Name} has no help");
        string type = parameter.Type switch
        {
            SystemParameterType.Bool => "boolean",
            SystemParameterType.Text => "text",
            SystemParameterType.Double => "number",
            _ => "integer",
        };
        string range = (parameter.Min > 0 ? string.Create(CultureInfo.InvariantCulture, $" from {parameter.Min}") : "")
            + (parameter.Max < int.MaxValue ? string.Create(CultureInfo.InvariantCulture, $" up to {parameter.Max}") : "");
        string remark = parameter.IsReadOnly ? ". Cannot be changed"
            : parameter.WhenMissing is { } older ? $". In a cluster that 0.1.0 has founded it is {(older.AsBool ? "true" : "false")} until it is set"
            : "";
        return [Code(parameter.Name), type + range, Code(parameter.Default), Plain(parameter.Help) + remark];
    }
}
