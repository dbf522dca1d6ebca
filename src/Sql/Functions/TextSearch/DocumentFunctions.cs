using Picodata.Core;
using Picodata.Sql.Types;

namespace Picodata.Sql.Functions;

/// <summary>Functions and operators that read plain text by a configuration: the one that they are given, or the session's.</summary>
internal static class DocumentFunctions
{
    private static readonly SqlType Text = SqlType.Text, Query = SqlType.TsQuery;

    public static void Add(FunctionBuilder builder)
    {
        AddBoth(builder, "to_tsvector", Text, SqlType.TsVector, (by, text) => by.ToVector(text.AsText));
        JsonDocuments.Add(builder);
        AddBoth(builder, "to_tsquery", Text, Query, (by, text) => new TsQuery(QueryReader.Read(text.AsText, by)));
        AddBoth(builder, "websearch_to_tsquery", Text, Query, (by, text) => new TsQuery(QueryReader.Read(text.AsText, by, isWeb: true)));
        AddBoth(builder, "phraseto_tsquery", Text, Query, (by, text) => new TsQuery(by.ToQuery(text.AsText, QueryOperator.Phrase)));
        AddBoth(builder, "plainto_tsquery", Text, Query, AllWords);
        builder.Scalar("get_current_ts_config", [], SqlType.RegConfig, (_, context) => Datum.Int(SearchConfiguration.Of(context).Oid), Volatility.Stable);
        foreach (SqlType[] parameters in (SqlType[][])[[Text, Query], [Text, Query, Text]])
        {
            builder.Scalar("ts_headline", [SqlType.RegConfig, .. parameters], Text, (a, _) => Highlight(SearchConfiguration.Of(a[0].AsInt), a[1..]));
            builder.Scalar("ts_headline", parameters, Text, (a, context) => Highlight(SearchConfiguration.Of(context), a), Volatility.Stable);
        }
    }

    public static void AddOperators(FunctionBuilder builder)
    {
        builder.Scalar("@@", [Text, Query], SqlType.Bool, (a, context) => Match(a[0], a[1].As<TsQuery>(), context), Volatility.Stable);
        builder.Scalar("@@", [Text, Text], SqlType.Bool, (a, context) => Match(a[0], AllWords(SearchConfiguration.Of(context), a[1]), context), Volatility.Stable);
    }

    private static void AddBoth(FunctionBuilder builder, string name, SqlType argument, SqlType result, Func<SearchConfiguration, Datum, CustomValue> body)
    {
        builder.Binary(name, SqlType.RegConfig, argument, result, (oid, value) => Datum.Custom(body(SearchConfiguration.Of(oid.AsInt), value)));
        builder.Scalar(name, [argument], result, (a, context) => Datum.Custom(body(SearchConfiguration.Of(context), a[0])), Volatility.Stable);
    }

    private static TsQuery AllWords(SearchConfiguration by, Datum text) => new(by.ToQuery(text.AsText, QueryOperator.And));

    private static Datum Match(Datum text, TsQuery query, EvaluationContext context) => Datum.Bool(QueryMatch.Holds(SearchConfiguration.Of(context).ToVector(text.AsText), query));

    private static Datum Highlight(SearchConfiguration by, ReadOnlySpan<Datum> a) =>
        Datum.Text(Headline.Of(by, a[0].AsText, a[1].As<TsQuery>(), HeadlineOptions.Read(a.Length > 2 ? a[2].AsText : "")));
}
