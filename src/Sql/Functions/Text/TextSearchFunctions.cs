using Picodata.Core;

namespace Picodata.Sql.Functions;

/// <summary>Positions, LIKE and SIMILAR forms.</summary>
internal static class TextSearchFunctions
{
    internal static void Add(FunctionBuilder builder)
    {
        SqlType text = SqlType.Text;
        builder.Binary("strpos", text, text, SqlType.Int4, (a, b) => Datum.Int(Position(a.AsText, b.AsText)));

        // position(part in text) is position(text, part), as the parser writes it
        builder.Binary("position", text, text, SqlType.Int4, (a, b) => Datum.Int(Position(a.AsText, b.AsText)));
        builder.Binary("starts_with", text, text, SqlType.Bool, (a, b) => Datum.Bool(a.AsText.StartsWith(b.AsText, StringComparison.Ordinal)));
        AddPatterns(builder, text);
        RegexFunctions.Add(builder);
    }

    internal static int Position(string text, string part)
    {
        int unit = text.IndexOf(part, StringComparison.Ordinal);
        return unit < 0 ? 0 : TextFunctions.CountCharacters(text[..unit]) + 1;
    }

    private static void AddPatterns(FunctionBuilder builder, SqlType text)
    {
        builder.Binary("like", text, text, SqlType.Bool, (a, b) => Datum.Bool(LikePattern.Get(b.AsText).Matches(a.AsText)));
        builder.Scalar("like", [text, text, text], SqlType.Bool, (a, _) => Datum.Bool(LikePattern.Get(LikePattern.WithEscape(a[1].AsText, a[2].AsText)).Matches(a[0].AsText)));
        builder.Binary("notlike", text, text, SqlType.Bool, (a, b) => Datum.Bool(!LikePattern.Get(b.AsText).Matches(a.AsText)));
        builder.Binary("like_escape", text, text, text, (a, b) => Datum.Text(LikePattern.WithEscape(a.AsText, b.AsText)));
        builder.Unary("similar_to_escape", text, text, a => Datum.Text(SimilarPattern.ToRegex(a.AsText, null)));
        builder.Binary("similar_to_escape", text, text, text, (a, b) => Datum.Text(SimilarPattern.ToRegex(a.AsText, b.AsText)));

        // substring(text from 'posix'); substring(text similar p escape e)
        builder.Binary("substring", text, text, text, (a, b) => RegexFunctions.Substring(a.AsText, b.AsText));
        foreach (string name in new[] { "substring", "substring_similar" })
        {
            builder.Scalar(name, [text, text, text], text, (a, _) => RegexFunctions.Substring(a[0].AsText, SimilarPattern.ToRegex(a[1].AsText, a[2].AsText)));
        }
    }
}
