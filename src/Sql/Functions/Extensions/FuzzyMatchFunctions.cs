using System.Text;
using Picodata.Core;

namespace Picodata.Sql.Functions;

/// <summary>Edit distances and Soundex, of the extension <c>fuzzystrmatch</c>.</summary>
internal static class FuzzyMatchFunctions
{
    private const int MostCharacters = 255, SoundexLength = 4;

    /// <summary>The class of each letter from A to Z. Class 0 is not written.</summary>
    private const string SoundexClasses = "01230120022455012623010202";

    public static void Add(FunctionBuilder builder)
    {
        SqlType text = SqlType.Text, number = SqlType.Int4;
        foreach (SqlType[] parameters in new SqlType[][] { [text, text], [text, text, number, number, number] })
        {
            builder.Scalar("levenshtein", parameters, number, (a, _) => Datum.Int(Distance(a)));
            builder.Scalar("levenshtein_less_equal", [.. parameters, number], number, (a, _) =>
                Datum.Int(a[^1].AsInt is >= 0 and < int.MaxValue and var most ? Math.Min(Distance(a[..^1]), most + 1) : Distance(a[..^1])));
        }

        builder.Unary("soundex", text, text, a => Datum.Text(Soundex(a.AsText)));
        builder.Unary("text_soundex", text, text, a => Datum.Text(Soundex(a.AsText)));
        builder.Binary("difference", text, text, number, (a, b) => Datum.Int(
            Soundex(a.AsText).PadRight(SoundexLength).Zip(Soundex(b.AsText).PadRight(SoundexLength))
                .Count(pair => pair.First == pair.Second)));
    }

    /// <param name="arguments">Two texts, and perhaps the costs of an insertion, a deletion and a substitution.</param>
    private static long Distance(ReadOnlySpan<Datum> arguments)
    {
        (Rune[] source, Rune[] target) = (Characters(arguments[0].AsText), Characters(arguments[1].AsText));
        (long insert, long delete, long substitute) =
            arguments is [_, _, var first, var second, var third] ? (first.AsInt, second.AsInt, third.AsInt) : (1, 1, 1);

        // The costs of turning the source so far into each beginning of the target.
        long[] costs = [.. Enumerable.Range(0, target.Length + 1).Select(length => length * insert)];
        foreach (Rune character in source)
        {
            long diagonal = costs[0];
            costs[0] += delete;
            for (int i = 1; i <= target.Length; i++)
            {
                long replaced = diagonal + (character == target[i - 1] ? 0 : substitute);
                (diagonal, costs[i]) = (costs[i], Math.Min(replaced, Math.Min(costs[i] + delete, costs[i - 1] + insert)));
            }
        }

        return costs[^1];
    }

    private static Rune[] Characters(string text) =>
        text.EnumerateRunes().Take(MostCharacters + 1).ToArray() is { Length: <= MostCharacters } all
        ? all
        : throw new DbException(
            SqlStates.InvalidParameterValue, $"levenshtein argument exceeds maximum length of {MostCharacters} characters");

    private static string Soundex(string text)
    {
        var code = new StringBuilder();
        for (int i = 0; i < text.Length && code.Length < SoundexLength; i++)
        {
            if (char.IsAsciiLetter(text[i]) && (code.Length == 0 || (ClassOf(text[i]) != '0' && ClassOf(text[i]) != ClassOf(text[i - 1]))))
            {
                code.Append(code.Length == 0 ? char.ToUpperInvariant(text[i]) : ClassOf(text[i]));
            }
        }

        return code.Length == 0 ? "" : code.ToString().PadRight(SoundexLength, '0');
    }

    private static char ClassOf(char c) => char.IsAsciiLetter(c) ? SoundexClasses[char.ToUpperInvariant(c) - 'A'] : c;
}
