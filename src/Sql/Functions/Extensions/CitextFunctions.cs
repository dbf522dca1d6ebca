using System.Text;
using Picodata.Core;
using Picodata.Sql.Types;

namespace Picodata.Sql.Functions;

/// <summary>The extension <c>citext</c>: searches and patterns ignore case when their first argument has that type.</summary>
internal static class CitextFunctions
{
    private static readonly SqlType Citext = SqlType.Citext, Text = SqlType.Text;

    public static void Add(FunctionBuilder builder)
    {
        FunctionDef strpos = OfText(builder, "strpos", 2), translate = OfText(builder, "translate", 3);
        builder.Binary("strpos", Citext, Text, SqlType.Int4, (a, b) => strpos.Binary!(Folded(TextOf(a)), Folded(b)));
        builder.Scalar("translate", [Citext, Text, Text], Text, (a, context) => translate.Body!(
            [translate.Body!([TextOf(a[0]), Folded(a[1]), a[2]], context), Datum.Text(a[1].AsText.ToUpperInvariant()), a[2]], context));
        builder.Scalar("replace", [Citext, Text, Text], Text, (a, _) => Replace(TextOf(a[0]).AsText, a[1].AsText, a[2].AsText));
        builder.Scalar("split_part", [Citext, Text, SqlType.Int8], Text, (a, _) => Part(TextOf(a[0]).AsText, a[1].AsText, a[2].AsInt));
        foreach (string name in new[] { "regexp_match", "regexp_matches", "regexp_split_to_array", "regexp_split_to_table" })
        {
            AddPattern(builder, OfText(builder, name, 3));
        }

        AddPattern(builder, OfText(builder, "regexp_replace", 4));
    }

    public static void AddOperators(FunctionBuilder builder)
    {
        foreach (string sign in new[] { "~~", "!~~", "~", "!~" })
        {
            Func<Datum, Datum, Datum> ignoringCase = OfText(builder, sign + "*", 2).Binary!;
            builder.Binary(sign, Citext, Text, SqlType.Bool, (a, b) => ignoringCase(TextOf(a), b));
        }
    }

    public static IEnumerable<Cast> Casts()
    {
        foreach (SqlType other in new[] { Text, SqlType.Varchar, SqlType.Bpchar })
        {
            bool isPadded = other == SqlType.Bpchar;
            yield return new Cast(Citext, other, isPadded ? CastContext.Assignment : CastContext.Implicit, (value, _) => TextOf(value));
            yield return new Cast(other, Citext, CastContext.Assignment, (value, _) =>
                CitextValue.Of(isPadded ? value.AsText.TrimEnd(' ') : value.AsText));
        }

        yield return new Cast(SqlType.Bool, Citext, CastContext.Assignment, (value, _) => CitextValue.Of(value.AsBool ? "true" : "false"));
    }

    private static FunctionDef OfText(FunctionBuilder builder, string name, int count) => builder.Functions.First(
        function => function.Name == name && function.Parameters.Count == count && function.Parameters.All(type => type == Text));

    private static Datum TextOf(Datum value) => Datum.Text(value.As<CitextValue>().Text);

    private static Datum Folded(Datum text) => Datum.Text(CaseFolding.Fold(text.AsText));

    /// <summary>Adds the forms with and without flags. The flag c makes them respect case again.</summary>
    /// <param name="ofText">Its last parameter has the flags.</param>
    private static void AddPattern(FunctionBuilder builder, FunctionDef ofText)
    {
        int flags = ofText.Parameters.Count - 1;
        foreach (int count in new[] { flags, flags + 1 })
        {
            builder.Add(new FunctionDef
            {
                Name = ofText.Name,
                Kind = ofText.Kind,
                Parameters = [Citext, .. ofText.Parameters.Take(1..count)],
                Result = ofText.Result,
                Body = ofText.Body is { } body ? (a, context) => body(WithFlag(a), context) : null,
                Set = ofText.Set is { } set ? (a, context) => set(WithFlag(a), context) : null,
            });
        }

        Datum[] WithFlag(ReadOnlySpan<Datum> a) =>
            [TextOf(a[0]), .. a[1..flags], Datum.Text(a.Length > flags ? "i" + a[flags].AsText : "i")];
    }

    private static IEnumerable<Range> Split(string text, string separator) =>
        LargeText.Split(CaseFolding.Fold(text), CaseFolding.Fold(separator));

    private static Datum Replace(string text, string from, string to)
    {
        StringBuilder? result = null;
        foreach (Range part in Split(text, from))
        {
            result = (result?.Append(to) ?? new StringBuilder()).Append(text.AsSpan(part));
            LargeText.Require(result.Length);
        }

        return Datum.Text(result!.ToString());
    }

    private static Datum Part(string text, string separator, long number) =>
        number is < 1 or > int.MaxValue ? Datum.Null
        : Split(text, separator).Skip((int)number - 1).Select(part => Datum.Text(text[part])).FirstOrDefault();
}
