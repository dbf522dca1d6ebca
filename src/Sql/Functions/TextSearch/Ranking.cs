using Picodata.Core;
using Picodata.Sql.Types;

namespace Picodata.Sql.Functions;

/// <summary>How well a document answers a query, by PostgreSQL's formulas. Single precision is kept where its results depend on it.</summary>
/// <param name="weights">The worth of an occurrence, by <see cref="Occurrence.Weight"/>.</param>
internal sealed class Ranking(TsVector vector, TsQuery query, float[] weights)
{
    /// <summary>The sum of 1/n², which the worths of a term's occurrences approach.</summary>
    private const double SumOfSquares = 1.64493406685;

    private static readonly Occurrence[] Stripped = [new(Occurrence.Last, 0)];

    /// <summary>Bits of the argument <c>normalization</c>: what a rank is divided by.</summary>
    [Flags]
    public enum Divisors { LogOfLength = 1, Length = 2, DistanceOfCovers = 4, Lexemes = 8, LogOfLexemes = 16, ItselfAndOne = 32 }

    /// <summary>ts_rank: by how near the terms are when all are wanted, else by how often they occur.</summary>
    public float ByFrequency(Divisors divisors)
    {
        if (query.Root is null || vector.Lexemes.Length == 0)
        {
            return 0;
        }

        QueryTerm[] terms = query.DistinctTerms;
        bool wantsAll = terms.Length > 1 && query.Root is QueryOperation { Kind: QueryOperator.And or QueryOperator.Phrase };
        float rank = Chosen(divisors, logBase: 2, distance: 1).Aggregate(wantsAll ? Nearness(terms) : Frequency(terms), (sum, by) => (float)(sum / by));
        return divisors.HasFlag(Divisors.ItselfAndOne) ? rank / (rank + 1) : rank;
    }

    /// <summary>ts_rank_cd: by the covers, the shortest stretches of the document that satisfy the query.</summary>
    public float ByCovers(Divisors divisors)
    {
        double rank = 0;
        var middles = new List<double>();
        foreach (ArraySegment<Hit> cover in Covers())
        {
            int first = cover[0].At.Position, last = cover[^1].At.Position, others = last - first + 1 - cover.Count;
            rank += cover.Count / cover.Sum(hit => 1.0 / weights[hit.At.Weight]) / (1 + (others < 0 ? (cover.Count - 1) / 2 : others));
            middles.Add((first + last) / 2.0);
        }

        double closeness = middles.Zip(middles.Skip(1), (before, next) => next > before ? 1 / (next - before) : 0).Sum();
        rank = rank == 0 ? 0 : Chosen(divisors, Math.E, closeness > 0 ? middles.Count / closeness : 1).Aggregate(rank, (sum, by) => sum / by);
        return (float)(divisors.HasFlag(Divisors.ItselfAndOne) ? rank / (rank + 1) : rank);
    }

    private IEnumerable<double> Chosen(Divisors divisors, double logBase, double distance)
    {
        if (divisors == 0)
        {
            return [];
        }

        int count = vector.Lexemes.Length, length = vector.Lexemes.Sum(lexeme => Math.Max(1, lexeme.Occurrences.Length));
        double[] byBit = [Math.Log(length + 1, logBase), length, distance, count, Math.Log(count + 1, 2)];
        return byBit.Where((_, bit) => divisors.HasFlag((Divisors)(1 << bit)));
    }

    private IEnumerable<Occurrence[]> OccurrencesOf(QueryTerm term) => vector.Find(term).Select(lexeme => lexeme.Occurrences.Length > 0 ? lexeme.Occurrences : Stripped);

    private float Frequency(QueryTerm[] terms)
    {
        float rank = 0;
        int steps = 0;
        foreach (QueryTerm term in terms)
        {
            foreach (Lexeme lexeme in vector.Find(term))
            {
                RunningStatement.ThrowIfCancelled(++steps);
                rank = (float)(rank + (Worth(lexeme.Occurrences.Length > 0 ? lexeme.Occurrences : Stripped) / SumOfSquares));
            }
        }

        return rank / terms.Length;
    }

    /// <summary>The n-th occurrence of a lexeme counts 1/n², but its worthiest one in full.</summary>
    private float Worth(Occurrence[] occurrences)
    {
        float best = -1, shareOfBest = 0, all = 0;
        for (int i = 0; i < occurrences.Length; i++)
        {
            float worth = weights[occurrences[i].Weight], share = worth / ((i + 1) * (i + 1));
            all += share;
            (best, shareOfBest) = worth > best ? (worth, share) : (best, shareOfBest);
        }

        return best + all - shareOfBest;
    }

    /// <summary>Each pair of occurrences of two terms is a chance to be relevant; the rank is that of at least one.</summary>
    private float Nearness(QueryTerm[] terms)
    {
        float? rank = null;
        var earlier = new List<Occurrence[]>();
        foreach (QueryTerm term in terms)
        {
            foreach (float chance in OccurrencesOf(term).SelectMany(own => earlier.SelectMany(other => Chances(own, other))))
            {
                rank = rank is { } before ? (float)(1.0 - ((1.0 - before) * (1.0 - chance))) : chance;
            }

            earlier.AddRange(OccurrencesOf(term).TakeLast(1));
        }

        return rank ?? 1e-20f;
    }

    private IEnumerable<float> Chances(Occurrence[] own, Occurrence[] other)
    {
        RunningStatement.ThrowIfCancelled();
        foreach (Occurrence first in own)
        {
            foreach (Occurrence second in other.Where(at => at.Position != first.Position || own == Stripped || other == Stripped))
            {
                int distance = Math.Abs(first.Position - second.Position);
                float nearness = distance is 0 or > 100 ? 1e-30f : (float)(1 / (1.005 + (0.05 * Math.Exp((distance / 1.5) - 2))));
                yield return MathF.Sqrt(weights[first.Weight] * weights[second.Weight] * nearness);
            }
        }
    }

    private IEnumerable<ArraySegment<Hit>> Covers()
    {
        Hit[] hits = [.. vector.Lexemes.SelectMany(HitsOf).OrderBy(hit => (hit.At.Position, hit.At.Weight))];
        for (int first = 0, last = 0; last < hits.Length; last++)
        {
            if (Satisfies(new(hits, first, last - first + 1)))
            {
                int start = last;
                while (!Satisfies(new(hits, start, last - start + 1)))
                {
                    start--;
                }

                yield return new(hits, start, last - start + 1);
                (first, last) = (start + 1, start);
            }
        }
    }

    private IEnumerable<Hit> HitsOf(Lexeme lexeme)
    {
        RunningStatement.ThrowIfCancelled();
        QueryTerm[] terms = [.. query.Terms.Where(term => term.Names(lexeme.Text))];
        return lexeme.Occurrences.Where(at => terms.Any(term => term.Takes(at))).Select(at => new Hit(lexeme.Text, at));
    }

    private bool Satisfies(ArraySegment<Hit> hits) =>
        new QueryMatch(term => hits.Where(hit => term.Names(hit.Text) && term.Takes(hit.At)).Select(hit => hit.At.Position)).Holds(query.Root!);

    private readonly record struct Hit(string Text, Occurrence At);
}
