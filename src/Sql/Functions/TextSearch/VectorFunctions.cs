using Picodata.Core;
using Picodata.Sql.Types;

namespace Picodata.Sql.Functions;

/// <summary>Functions and operators over tsvector, and ranks.</summary>
internal static class VectorFunctions
{
    private static readonly SqlType Vector = SqlType.TsVector, Text = SqlType.Text, Texts = SqlType.ArrayOf(SqlType.Text), Letter = SqlType.InternalChar;
    private static readonly float[] UsualWeights = [0.1f, 0.2f, 0.4f, 1f];

    public static void Add(FunctionBuilder builder)
    {
        builder.Unary("length", Vector, SqlType.Int4, a => Datum.Int(Lexemes(a).Length));
        builder.Unary("strip", Vector, Vector, a => Made(Lexemes(a).Select(lexeme => lexeme with { Occurrences = [] })));
        builder.Binary("setweight", Vector, Letter, Vector, (a, b) => SetWeight(a, WeightOf(b), _ => true));
        builder.Scalar("setweight", [Vector, Letter, Texts], Vector, (a, _) => SetWeight(a[0], WeightOf(a[1]), Words(a[2]).Contains));
        builder.Binary("ts_delete", Vector, Text, Vector, (a, b) => Made(Lexemes(a).Where(lexeme => lexeme.Text != b.AsText)));
        builder.Binary("ts_delete", Vector, Texts, Vector, (a, b) => Made(Lexemes(a).ExceptBy(Words(b), lexeme => lexeme.Text)));
        builder.Binary("ts_filter", Vector, SqlType.ArrayOf(Letter), Vector, (a, b) => Filter(a, [.. NotNull(b, "weight").Select(WeightOf)]));
        builder.Binary("tsvector_concat", Vector, Vector, Vector, Concatenate);
        builder.Unary("tsvector_to_array", Vector, Texts, a => ArrayOf(Text, Lexemes(a).Select(lexeme => Datum.Text(lexeme.Text))));
        builder.Unary("array_to_tsvector", Texts, Vector, a => Datum.Custom(TsVector.Of(NotNull(a, "lexeme").Select(Bare))));
        builder.Add(new FunctionDef
        {
            Name = "unnest",
            Kind = FunctionKind.Set,
            Parameters = [Vector],
            Result = SqlType.Record,
            Columns = [("lexeme", Text), ("positions", SqlType.ArrayOf(SqlType.Int2)), ("weights", Texts)],
            Set = (a, _) => a[0].IsNull ? [] : Lexemes(a[0]).Select(RowOf),
        });
        AddRank(builder, "ts_rank", (ranking, divisors) => ranking.ByFrequency(divisors));
        AddRank(builder, "ts_rank_cd", (ranking, divisors) => ranking.ByCovers(divisors));
    }

    public static void AddOperators(FunctionBuilder builder)
    {
        builder.Binary("||", Vector, Vector, Vector, Concatenate);
        foreach (string sign in (string[])["@@", "@@@"])
        {
            builder.Binary(sign, Vector, SqlType.TsQuery, SqlType.Bool, (a, b) => Datum.Bool(QueryMatch.Holds(a.As<TsVector>(), b.As<TsQuery>())));
            builder.Binary(sign, SqlType.TsQuery, Vector, SqlType.Bool, (a, b) => Datum.Bool(QueryMatch.Holds(b.As<TsVector>(), a.As<TsQuery>())));
        }
    }

    private static void AddRank(FunctionBuilder builder, string name, Func<Ranking, Ranking.Divisors, float> rank)
    {
        SqlType[][] signatures = [[Vector, SqlType.TsQuery], [Vector, SqlType.TsQuery, SqlType.Int8]];
        foreach (SqlType[] parameters in signatures)
        {
            builder.Scalar(name, parameters, SqlType.Float4, (a, _) => Rank(UsualWeights, a));
            builder.Scalar(name, [SqlType.ArrayOf(SqlType.Float4), .. parameters], SqlType.Float4, (a, _) => Rank(Weights(a[0]), a[1..]));
        }

        Datum Rank(float[] weights, ReadOnlySpan<Datum> a) =>
            Datum.Double(rank(new Ranking(a[0].As<TsVector>(), a[1].As<TsQuery>(), weights), (Ranking.Divisors)(a.Length > 2 ? a[2].AsInt : 0)));
    }

    private static float[] Weights(Datum array)
    {
        if (array.AsArray.Lengths is not [>= 4])
        {
            throw new DbException(SqlStates.ArraySubscriptError, "array of weight must have one dimension and four elements, for D, C, B and A");
        }

        float[] weights = [.. NotNull(array, "weight").Zip(UsualWeights, (given, usual) => given.AsDouble >= 0 ? (float)given.AsDouble : usual)];
        return weights.Max() <= 1 ? weights : throw new DbException(SqlStates.InvalidParameterValue, "weight out of range");
    }

    private static Lexeme[] Lexemes(Datum vector) => vector.As<TsVector>().Lexemes;

    private static Datum Made(IEnumerable<Lexeme> sorted) => Datum.Custom(new TsVector([.. sorted]));

    private static Datum ArrayOf(SqlType element, IEnumerable<Datum> values) => Datum.Array(DatumArray.Of(element, [.. values]));

    private static HashSet<string> Words(Datum array) => [.. array.AsArray.Elements.Where(word => !word.IsNull).Select(word => word.AsText)];

    private static Datum[] NotNull(Datum array, string what) => array.AsArray.Elements.Any(element => element.IsNull)
        ? throw new DbException(SqlStates.NullValueNotAllowed, $"{what} array may not contain nulls")
        : array.AsArray.Elements;

    private static Lexeme Bare(Datum word) =>
        word.AsText.Length > 0 ? new Lexeme(word.AsText, []) : throw new DbException(SqlStates.ZeroLengthCharacterString, "lexeme array may not contain empty strings");

    private static int WeightOf(Datum letter) => letter.AsText is [var only] && Occurrence.WeightOf(only) is >= 0 and int weight
        ? weight
        : throw new DbException(SqlStates.InvalidParameterValue, $"unrecognized weight: \"{letter.AsText}\"");

    private static Lexeme Changed(Lexeme lexeme, Converter<Occurrence, Occurrence> change) => new(lexeme.Text, Array.ConvertAll(lexeme.Occurrences, change));

    private static Datum SetWeight(Datum vector, int weight, Func<string, bool> isMeant) =>
        Made(Lexemes(vector).Select(lexeme => isMeant(lexeme.Text) ? Changed(lexeme, at => at with { Weight = weight }) : lexeme));

    private static Datum Filter(Datum vector, HashSet<int> weights) => Made(Lexemes(vector)
        .Select(lexeme => new Lexeme(lexeme.Text, Array.FindAll(lexeme.Occurrences, at => weights.Contains(at.Weight))))
        .Where(lexeme => lexeme.Occurrences.Length > 0));

    private static Datum Concatenate(Datum left, Datum right)
    {
        int end = Lexemes(left).Select(lexeme => lexeme.Occurrences.LastOrDefault().Position).DefaultIfEmpty().Max();
        return Datum.Custom(TsVector.Of(Lexemes(left).Concat(Lexemes(right).Select(lexeme => Changed(lexeme, at => at with { Position = end + at.Position })))));
    }

    private static Datum[] RowOf(Lexeme lexeme) =>
    [
        Datum.Text(lexeme.Text),
        lexeme.Occurrences.Length == 0 ? Datum.Null : ArrayOf(SqlType.Int2, lexeme.Occurrences.Select(at => Datum.Int(at.Position))),
        lexeme.Occurrences.Length == 0 ? Datum.Null : ArrayOf(Text, lexeme.Occurrences.Select(at => Datum.Text(at.Letter.ToString()))),
    ];
}
