using Picodata.Core;
using Picodata.Sql.Types;

namespace Picodata.Sql.Functions;

/// <summary>Concatenation, LIKE, regular expressions.</summary>
internal static class TextOperators
{
    internal static void Add(FunctionBuilder builder)
    {
        SqlType text = SqlType.Text;
        builder.Binary("||", text, text, text, (a, b) => Datum.Text(Concat(a.AsText, b.AsText)));
        builder.Add(JoiningAny([text, SqlType.AnyNonArray]));
        builder.Add(JoiningAny([SqlType.AnyNonArray, text]));
        foreach (SqlType type in new[] { SqlType.Date, SqlType.Time, SqlType.Timestamp, SqlType.TimestampTz, SqlType.Interval })
        {
            // their texts depend on the session, so no index may store these
            builder.Generic("||", [text, type], text, (types, _) => Joined(types), volatility: Volatility.Stable);
            builder.Generic("||", [type, text], text, (types, _) => Joined(types), volatility: Volatility.Stable);
        }

        builder.Binary("||", SqlType.Bytea, SqlType.Bytea, SqlType.Bytea, (a, b) => Datum.Bytes([.. a.AsBytes, .. b.AsBytes]));
        builder.Binary("~~", text, text, SqlType.Bool, (a, b) => Datum.Bool(LikePattern.Get(b.AsText).Matches(a.AsText)));
        builder.Binary("!~~", text, text, SqlType.Bool, (a, b) => Datum.Bool(!LikePattern.Get(b.AsText).Matches(a.AsText)));
        builder.Binary("~~", SqlType.Bytea, SqlType.Bytea, SqlType.Bool, (a, b) => Datum.Bool(ByteFunctions.IsLike(a, b)));
        builder.Binary("!~~", SqlType.Bytea, SqlType.Bytea, SqlType.Bool, (a, b) => Datum.Bool(!ByteFunctions.IsLike(a, b)));
        builder.Binary("~~*", text, text, SqlType.Bool, (a, b) => Datum.Bool(LikePattern.Get(b.AsText, true).Matches(a.AsText)));
        builder.Binary("!~~*", text, text, SqlType.Bool, (a, b) => Datum.Bool(!LikePattern.Get(b.AsText, true).Matches(a.AsText)));
        builder.Binary("~", text, text, SqlType.Bool, (a, b) => Datum.Bool(RegexPattern.IsMatch(a.AsText, b.AsText)));
        builder.Binary("!~", text, text, SqlType.Bool, (a, b) => Datum.Bool(!RegexPattern.IsMatch(a.AsText, b.AsText)));
        builder.Binary("~*", text, text, SqlType.Bool, (a, b) => Datum.Bool(RegexPattern.IsMatch(a.AsText, b.AsText, "i")));
        builder.Binary("!~*", text, text, SqlType.Bool, (a, b) => Datum.Bool(!RegexPattern.IsMatch(a.AsText, b.AsText, "i")));
        builder.Binary("^@", text, text, SqlType.Bool, (a, b) => Datum.Bool(a.AsText.StartsWith(b.AsText, StringComparison.Ordinal)));
    }

    private static string Concat(string a, string b)
    {
        LargeText.Require((long)a.Length + b.Length);
        return a + b;
    }

    /// <summary>Declared immutable, because 0.2.0 has accepted it in indexes and generated columns for all other types.</summary>
    private static FunctionDef JoiningAny(SqlType[] operands) =>
        new() { Name = "||", Parameters = operands, Result = SqlType.Text, Factory = (types, _) => Joined(types), PrintsArguments = true };

    /// <summary>Texts of two values of which one is no text.</summary>
    private static ScalarBody Joined(IReadOnlyList<SqlType> types)
    {
        Cast left = CastTable.Get(types[0], SqlType.Text, CastContext.Explicit);
        Cast right = CastTable.Get(types[1], SqlType.Text, CastContext.Explicit);
        return (arguments, context) => Datum.Text(Concat(left.Convert(arguments[0], context).AsText, right.Convert(arguments[1], context).AsText));
    }
}
