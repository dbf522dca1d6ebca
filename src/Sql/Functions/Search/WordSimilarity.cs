using Picodata.Core;

namespace Picodata.Sql.Functions;

/// <summary>
/// Finds the run of a text's trigrams that is most similar to a phrase. The run grows at its end, and gives up its beginning where that
/// raises the similarity. It never takes a beginning back, so the result is PostgreSQL's and not always the true maximum.
/// </summary>
/// <param name="isStrict">True when the run must consist of whole words.</param>
internal sealed class WordSimilarity(string phrase, string text, bool isStrict)
{
    private readonly HashSet<ulong> wanted = [.. Trigrams.Of(phrase)];
    private readonly List<ulong> sequence = Trigrams.Of(text);

    /// <summary>For each trigram in the run, its last place there.</summary>
    private readonly Dictionary<ulong, int> lastPlaces = [];
    private int start, shared;

    public float Compute()
    {
        float best = 0;
        start = isStrict ? 0 : Math.Max(0, sequence.FindIndex(wanted.Contains));
        for (int end = start; end < sequence.Count; end++)
        {
            ulong trigram = sequence[end];
            shared += wanted.Contains(trigram) && !lastPlaces.ContainsKey(trigram) ? 1 : 0;
            lastPlaces[trigram] = end;
            if (isStrict ? Trigrams.EndsWord(trigram) : wanted.Contains(trigram))
            {
                best = Math.Max(best, ChooseStart(end));
            }
        }

        return best;
    }

    /// <summary>Moves the run's beginning to its best place, and returns the similarity there.</summary>
    private float ChooseStart(int end)
    {
        RunningStatement.ThrowIfCancelled();
        (int common, int distinct, int bestStart) = (shared, lastPlaces.Count, start);
        float best = TrigramFunctions.Share(common, wanted.Count, distinct);
        for (int place = start; place <= end; place++)
        {
            ulong trigram = sequence[place];
            float similarity = TrigramFunctions.Share(common, wanted.Count, distinct);
            if (similarity > best && (!isStrict || Trigrams.BeginsWord(trigram)))
            {
                (best, bestStart, shared) = (similarity, place, common);
            }

            if (lastPlaces[trigram] == place)
            {
                (common, distinct) = (common - (wanted.Contains(trigram) ? 1 : 0), distinct - 1);
            }
        }

        for (; start < bestStart; start++)
        {
            if (lastPlaces[sequence[start]] == start)
            {
                lastPlaces.Remove(sequence[start]);
            }
        }

        return best;
    }
}
