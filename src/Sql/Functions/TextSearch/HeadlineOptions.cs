using System.Text.RegularExpressions;
using Picodata.Core;
using Picodata.Sql.Types;

namespace Picodata.Sql.Functions;

/// <summary>The options of ts_headline, by PostgreSQL's names and with its defaults.</summary>
internal sealed partial record HeadlineOptions
{
    public long MaxWords { get; init; } = 35;

    public long MinWords { get; init; } = 15;

    /// <summary>Bytes up to which a word is too short to end an excerpt with.</summary>
    public long ShortWord { get; init; } = 3;

    /// <summary>0 for one excerpt that begins at the best match.</summary>
    public long MaxFragments { get; init; }

    public bool HighlightAll { get; init; }

    public string StartSel { get; init; } = "<b>";

    public string StopSel { get; init; } = "</b>";

    public string FragmentDelimiter { get; init; } = " ... ";

    /// <summary>Reads <c>name=value, name="value"</c>; 42601 for another form, 22023 for unknown names and values out of range.</summary>
    public static HeadlineOptions Read(string text)
    {
        var options = new HeadlineOptions();
        int end = 0;
        for (Match pair = Pair().Match(text); pair.Success; pair = pair.NextMatch())
        {
            RunningStatement.ThrowIfCancelled();
            string value = pair.Groups["value"].Value, quote = value[..1];
            options = options.With(pair.Groups["name"].Value, quote is "'" or "\"" ? value[1..^1].Replace(quote + quote, quote) : value);
            end += pair.Length;
        }

        if (text[end..].Any(rest => rest != ',' && !char.IsWhiteSpace(rest)))
        {
            throw new DbException(SqlStates.SyntaxError, $"invalid parameter list format: \"{text}\"");
        }

        return options.HighlightAll || (options is { MinWords: > 0, ShortWord: >= 0, MaxFragments: >= 0 } && options.MinWords < options.MaxWords)
            ? options
            : throw new DbException(SqlStates.InvalidParameterValue, "MinWords must be positive and less than MaxWords, and no option may be negative");
    }

    private static long Number(string value) => TypeCodec.For(SqlType.Int4).ParseText(value, TypeContext.Default).AsInt;

    private HeadlineOptions With(string name, string value) => name.ToLowerInvariant() switch
    {
        "maxwords" => this with { MaxWords = Number(value) },
        "minwords" => this with { MinWords = Number(value) },
        "shortword" => this with { ShortWord = Number(value) },
        "maxfragments" => this with { MaxFragments = Number(value) },
        "highlightall" => this with { HighlightAll = value.ToLowerInvariant() is "1" or "on" or "true" or "t" or "y" or "yes" },
        "startsel" => this with { StartSel = value },
        "stopsel" => this with { StopSel = value },
        "fragmentdelimiter" => this with { FragmentDelimiter = value },
        _ => throw new DbException(SqlStates.InvalidParameterValue, $"unrecognized headline parameter: \"{name}\""),
    };

    [GeneratedRegex("""\G(?>[\s,]*)(?<name>[^\s=]+)\s*=\s*(?<value>'(?:''|[^'])*'|"(?:""|[^"])*"|[^\s'"][^\s,]*)""")]
    private static partial Regex Pair();
}
