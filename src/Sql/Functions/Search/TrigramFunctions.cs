using System.Globalization;
using Picodata.Core;
using Picodata.Sql.Types;

namespace Picodata.Sql.Functions;

/// <summary>The functions and operators of PostgreSQL's extension <c>pg_trgm</c>.</summary>
internal static class TrigramFunctions
{
    private static readonly SqlType Text = SqlType.Text, Real = SqlType.Float4;

    /// <summary>Each measure with its operators for a test and for a distance. The reversed ones take their operands exchanged.</summary>
    private static readonly Measure[] Measures =
    [
        new("similarity", Similarity, "%", "<->", null),
        new("word_similarity", (a, b) => new WordSimilarity(a, b, isStrict: false).Compute(), "<%", "<<->", ("%>", "<->>")),
        new("strict_word_similarity", (a, b) => new WordSimilarity(a, b, isStrict: true).Compute(), "<<%", "<<<->", ("%>>", "<->>>")),
    ];

    /// <summary>
    /// True for the names of these functions. A user's function with such a name comes first, as it did before they existed.
    /// </summary>
    /// <summary>True for the operators that compare with a threshold. They depend on nothing else of the session.</summary>
    public static bool IsTest(string sign) => sign is "%" or "<%" or "%>" or "<<%" or "%>>";

    public static void Add(FunctionBuilder builder)
    {
        foreach (Measure measure in Measures)
        {
            builder.Binary(measure.Name, Text, Text, Real, (a, b) => Datum.Double(measure.Of(a.AsText, b.AsText)));
        }

        builder.Unary("show_trgm", Text, SqlType.ArrayOf(Text), text => Datum.Array(DatumArray.Of(
            Text, [.. Trigrams.Of(text.AsText).Distinct().Order().Select(trigram => Datum.Text(Trigrams.TextOf(trigram)))])));
        builder.Scalar("show_limit", [], Real, (_, context) => LimitOf(context), Volatility.Stable);
        builder.Scalar("set_limit", [Real], Real, SetLimit, Volatility.Volatile);
    }

    public static void AddOperators(FunctionBuilder builder)
    {
        foreach (Measure measure in Measures)
        {
            AddOperators(builder, measure.Test, measure.Distance, measure.Of);
            if (measure.Reversed is var (test, distance))
            {
                AddOperators(builder, test, distance, (a, b) => measure.Of(b, a));
            }
        }
    }

    /// <summary>The share of the trigrams of two sets that both have.</summary>
    public static float Share(int shared, int first, int second) => shared == 0 ? 0 : shared / (float)(first + second - shared);

    private static void AddOperators(FunctionBuilder builder, string test, string distance, Func<string, string, float> measure)
    {
        builder.Scalar(
            test, [Text, Text], SqlType.Bool,
            (a, context) => Datum.Bool(measure(a[0].AsText, a[1].AsText) >= context.Types.TrigramThresholds.Of(test)), Volatility.Stable);
        builder.Binary(distance, Text, Text, Real, (a, b) => Datum.Double(1f - measure(a.AsText, b.AsText)));
    }

    private static float Similarity(string left, string right)
    {
        HashSet<ulong> first = [.. Trigrams.Of(left)], second = [.. Trigrams.Of(right)];
        return Share(first.Count(second.Contains), first.Count, second.Count);
    }

    private static Datum LimitOf(EvaluationContext context) => Datum.Double((float)context.Types.TrigramThresholds.Similarity);

    private static Datum SetLimit(ReadOnlySpan<Datum> arguments, EvaluationContext context)
    {
        ISettingsAccess settings = context.Settings ?? throw context.LeaveToHome();
        settings.Set(TrigramThresholds.OfSimilarity, ((float)arguments[0].AsDouble).ToString(CultureInfo.InvariantCulture), isLocal: false);
        return LimitOf(context);
    }

    private sealed record Measure(
        string Name, Func<string, string, float> Of, string Test, string Distance, (string Test, string Distance)? Reversed);
}
