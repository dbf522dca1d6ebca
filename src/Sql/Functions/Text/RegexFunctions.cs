using System.Text;
using Picodata.Core;
using Picodata.Sql.Types;

namespace Picodata.Sql.Functions;

/// <summary>The regexp_ functions. Positions count characters from 1.</summary>
internal static class RegexFunctions
{
    public static void Add(FunctionBuilder builder)
    {
        SqlType text = SqlType.Text, number = SqlType.Int8, texts = SqlType.ArrayOf(text);
        Scalar("regexp_like", [text, text], [text], SqlType.Bool, (a, _) =>
            Datum.Bool(RegexPattern.IsMatch(a[0].AsText, a[1].AsText, Flags(a, 2, "regexp_like"))));
        Scalar("regexp_match", [text, text], [text], texts, (a, _) =>
            Matches(a, 1, Flags(a, 2, "regexp_match")).FirstOrDefault() is { } match ? Groups(a[0].AsText, match) : Datum.Null);
        Scalar("regexp_count", [text, text], [number, text], SqlType.Int4, (a, _) =>
            Datum.Int(Matches(a, Number(a, 2, "start", 1), Flags(a, 3, "regexp_count")).Count()));
        Scalar("regexp_substr", [text, text], [number, number, text, number], text, (a, _) => Part(a[0].AsText, Nth(a, 4, "regexp_substr")));
        Scalar("regexp_instr", [text, text], [number, number, number, text, number], SqlType.Int4, (a, _) => Position(a));
        Scalar("regexp_split_to_array", [text, text], [text], texts, (a, _) =>
            Datum.Array(DatumArray.Of(text, [.. Split(a[0].AsText, Matches(a, 1, Flags(a, 2, "regexp_split_to_array")))])));
        Scalar("regexp_replace", [text, text, text], [text], text, (a, _) => Replace(a, 1, Flags(a, 3).Contains('g') ? 0 : 1, Flags(a, 3)));
        Scalar("regexp_replace", [text, text, text, number], [number, text], text, (a, _) =>
            Replace(a, Number(a, 3, "start", 1), a.Length > 4 ? Number(a, 4, "n", 0) : 1, Flags(a, 5)));
        Set("regexp_matches", texts, a =>
            Matches(a, 1, Flags(a, 2)).Take(Flags(a, 2).Contains('g') ? int.MaxValue : 1).Select(match => Groups(a[0].AsText, match)));
        Set("regexp_split_to_table", text, a => Split(a[0].AsText, Matches(a, 1, Flags(a, 2, "regexp_split_to_table"))));

        void Scalar(string name, SqlType[] required, SqlType[] optional, SqlType result, ScalarBody body)
        {
            for (int count = 0; count <= optional.Length; count++)
            {
                builder.Scalar(name, [.. required, .. optional[..count]], result, body);
            }
        }

        void Set(string name, SqlType result, Func<Datum[], IEnumerable<Datum>> values)
        {
            SetBody rows = (a, _) => values([.. a]).Select(value => new[] { value });
            builder.Add(new FunctionDef { Name = name, Kind = FunctionKind.Set, Parameters = [text, text], Result = result, Set = rows });
            builder.Add(new FunctionDef { Name = name, Kind = FunctionKind.Set, Parameters = [text, text, text], Result = result, Set = rows });
        }
    }

    /// <summary>The first group of the first match, or all of it when the pattern has no group.</summary>
    public static Datum Substring(string text, string pattern) =>
        RegexPattern.Get(pattern).Matches(text).FirstOrDefault() is { } match ? Part(text, match[Math.Min(1, match.Length - 1)]) : Datum.Null;

    /// <param name="withoutGlobal">The function's name, when it refuses the flag g.</param>
    private static string Flags(ReadOnlySpan<Datum> a, int index, string? withoutGlobal = null)
    {
        string flags = index < a.Length ? a[index].AsText : "";
        if (withoutGlobal is not null && flags.Contains('g'))
        {
            throw new DbException(SqlStates.InvalidParameterValue, $"{withoutGlobal}() does not support the \"global\" option",
                hint: withoutGlobal == "regexp_match" ? "Use the regexp_matches function instead." : "Leave the flag g out.");
        }

        return flags;
    }

    /// <summary>An optional argument, whose default is its least value.</summary>
    private static int Number(ReadOnlySpan<Datum> a, int index, string name, int least, long most = long.MaxValue)
    {
        long value = index < a.Length ? a[index].AsInt : least;
        return value >= least && value <= most
            ? int.CreateSaturating(value)
            : throw new DbException(SqlStates.InvalidParameterValue, $"invalid value for parameter \"{name}\": {value}");
    }

    private static IEnumerable<Range?[]> Matches(ReadOnlySpan<Datum> a, int start, string flags)
    {
        string text = a[0].AsText;
        RegexPattern pattern = RegexPattern.Get(a[1].AsText, flags);
        return start > 1 && start - 1 > TextFunctions.CountCharacters(text) ? [] : pattern.Matches(text, TextFunctions.UnitOf(text, start - 1));
    }

    private static Datum Part(string text, Range? range) => range is { } found ? Datum.Text(text[found]) : Datum.Null;

    private static Datum Groups(string text, Range?[] match) =>
        Datum.Array(DatumArray.Of(SqlType.Text, Array.ConvertAll(match.Length > 1 ? match[1..] : match, group => Part(text, group))));

    /// <summary>Arguments are text, pattern, start and n; the number of a group follows the flags.</summary>
    private static Range? Nth(ReadOnlySpan<Datum> a, int flagsIndex, string name)
    {
        int start = Number(a, 2, "start", 1), n = Number(a, 3, "n", 1), group = Number(a, flagsIndex + 1, "subexpr", 0);
        Range?[]? match = Matches(a, start, Flags(a, flagsIndex, name)).ElementAtOrDefault(n - 1);
        return match?.ElementAtOrDefault(match.Length == 1 && group == 1 ? 0 : group);
    }

    private static Datum Position(ReadOnlySpan<Datum> a)
    {
        bool wantsEnd = Number(a, 4, "endoption", 0, 1) == 1;
        return Datum.Int(Nth(a, 5, "regexp_instr") is { } found ? TextFunctions.CountCharacters(a[0].AsText[..(wantsEnd ? found.End : found.Start)]) + 1 : 0);
    }

    /// <summary>An empty match at either end of the text, or right after another match, splits nothing.</summary>
    private static IEnumerable<Datum> Split(string text, IEnumerable<Range?[]> matches)
    {
        int from = 0;
        foreach (Range match in matches.Select(groups => groups[0]!.Value))
        {
            if (match.Start.Value < text.Length && match.End.Value > from)
            {
                yield return Datum.Text(text[from..match.Start]);
                from = match.End.Value;
            }
        }

        yield return Datum.Text(text[from..]);
    }

    /// <param name="which">Number of the match to replace, from 1; 0 replaces all.</param>
    private static Datum Replace(ReadOnlySpan<Datum> a, int start, int which, string flags)
    {
        string text = a[0].AsText;
        IEnumerable<Range?[]> matches = Matches(a, start, flags);
        var result = new StringBuilder();
        Index copied = 0;
        foreach (Range?[] match in which == 0 ? matches : matches.Skip(which - 1).Take(1))
        {
            result.Append(text.AsSpan(copied..match[0]!.Value.Start));
            AppendReplacement(result, a[2].AsText, text, match);
            copied = match[0]!.Value.End;
        }

        return Datum.Text(result.Append(text.AsSpan(copied)).ToString());
    }

    /// <summary><c>\1</c>..<c>\9</c> are groups, <c>\&amp;</c> the whole match, <c>\\</c> a backslash.</summary>
    private static void AppendReplacement(StringBuilder result, string replacement, string text, Range?[] match)
    {
        for (int i = 0; i < replacement.Length; i++)
        {
            char escaped = replacement[i] == '\\' && i + 1 < replacement.Length ? replacement[i + 1] : ' ';
            if (escaped is '&' or (>= '1' and <= '9'))
            {
                result.Append(text.AsSpan(match.ElementAtOrDefault(escaped == '&' ? 0 : escaped - '0') ?? default));
                LargeText.Require(result.Length);
                i++;
            }
            else
            {
                result.Append(replacement[i]);
                i += escaped == '\\' ? 1 : 0;
            }
        }

        LargeText.Require(result.Length);
    }
}
