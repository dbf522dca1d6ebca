namespace Picodata.Sql.Types;

/// <summary>The settings of <c>pg_trgm</c>: the least similarities for which its operators are true.</summary>
internal sealed record TrigramThresholds(double Similarity, double Word, double StrictWord)
{
    public const string OfSimilarity = "pg_trgm.similarity_threshold", OfWord = "pg_trgm.word_similarity_threshold",
        OfStrictWord = "pg_trgm.strict_word_similarity_threshold";

    public static readonly TrigramThresholds Default = new(0.3, 0.6, 0.5);

    /// <summary>The threshold of an operator: <c>%</c>, <c>&lt;%</c> or <c>&lt;&lt;%</c>, or a commutator of these.</summary>
    public double Of(string sign) => sign.Length switch
    {
        1 => Similarity,
        2 => Word,
        _ => StrictWord,
    };

    public TrigramThresholds With(string setting, double value) => setting switch
    {
        OfSimilarity => this with { Similarity = value },
        OfWord => this with { Word = value },
        _ => this with { StrictWord = value },
    };
}
