using System.Text;
using Picodata.Core;
using Picodata.Sql.Types;

namespace Picodata.Sql.Functions;

/// <summary>
/// ts_headline: excerpts of a document with the words of a query marked. They are built around covers, the shortest
/// stretches from a hit on that satisfy the query. All indexes count tokens, and a stretch includes both its ends.
/// </summary>
internal sealed class Headline
{
    private const int BytesOfToken = 100;

    private readonly List<Token> tokens = [];
    private readonly TsQuery query;
    private readonly HeadlineOptions options;
    private readonly bool[] shown;

    private Headline(SearchConfiguration configuration, string document, TsQuery query, HeadlineOptions options)
    {
        this.query = query;
        this.options = options;
        QueryTerm[] terms = [.. query.Terms];
        int position = 0, words = 0, hits = 0;
        foreach ((TokenType type, string text) in DocumentParser.Tokens(document))
        {
            RunningStatement.RequireRoom((long)BytesOfToken * tokens.Count);
            SearchDictionary? dictionary = configuration.DictionaryOf(type);
            position += dictionary is null ? 0 : 1;
            string? hit = dictionary?.Lexize(text) is { } lexeme && terms.Any(term => term.Names(lexeme)) ? lexeme : null;
            words += IsRepeated(type) || type is TokenType.Blank or TokenType.Tag ? 0 : 1;
            hits += hit is null ? 0 : 1;
            tokens.Add(new Token(type, text, hit, position, words, hits));
        }

        shown = new bool[tokens.Count];
    }

    private int End => tokens.Count - 1;

    /// <summary>The document's own characters are not escaped: the result is no safe HTML.</summary>
    public static string Of(SearchConfiguration configuration, string document, TsQuery query, HeadlineOptions options)
    {
        var headline = new Headline(configuration, document, query, options);
        if (document.Length > 0)
        {
            headline.Choose();
        }

        return headline.Write();
    }

    /// <summary>Its parts follow as tokens of their own.</summary>
    private static bool IsRepeated(TokenType type) => type is TokenType.Url or TokenType.Compound or TokenType.AsciiCompound or TokenType.NumberedCompound;

    /// <summary>The first index on the way from one to the other that fits, else the last.</summary>
    private static int Seek(int from, int to, Func<int, bool> fits)
    {
        RunningStatement.ThrowIfCancelled();
        while (from != to && !fits(from))
        {
            from += Math.Sign(to - from);
        }

        return from;
    }

    private int Words(int first, int last) => tokens[last].WordsSoFar - (first == 0 ? 0 : tokens[first - 1].WordsSoFar);

    private int Hits(Stretch part) => tokens[part.Last].HitsSoFar - (part.First == 0 ? 0 : tokens[part.First - 1].HitsSoFar);

    private bool IsHit(int i) => tokens[i].Hit is not null;

    private bool IsGoodEnd(int i) => IsHit(i) || (Words(i, i) > 0
        && Encoding.UTF8.GetByteCount(tokens[i].Text) > options.ShortWord
        && tokens[i].Type is not (TokenType.Scientific or TokenType.Version or TokenType.Decimal or TokenType.Signed or TokenType.Unsigned or TokenType.Protocol or TokenType.Entity));

    private void Show(Stretch part) => shown.AsSpan(part.First..(part.Last + 1)).Fill(true);

    private void Choose()
    {
        if (options.MaxFragments > 0)
        {
            ShowFragments();
        }
        else if (options.HighlightAll)
        {
            Show(new Stretch(0, End));
        }
        else if (Covers().MaxBy(Merit) is { } best)
        {
            Show(Excerpt(best));
        }

        if (!shown.Contains(true))
        {
            Show(new Stretch(0, Seek(0, End, i => Words(0, i) >= options.MinWords)));
        }
    }

    private IEnumerable<Stretch> Covers()
    {
        double longest = Math.Max(options.MaxWords * 10.0, 100) * Math.Max(options.MaxFragments, 1);
        int[] hits = [.. Enumerable.Range(0, tokens.Count).Where(IsHit)];
        for (int first = 0; first < hits.Length; first++)
        {
            for (int last = first; last < hits.Length && hits[last] - hits[first] < longest; last++)
            {
                IEnumerable<Token> inside = hits.Take(first..(last + 1)).Select(i => tokens[i]);
                if (new QueryMatch(term => inside.Where(token => term.Names(token.Hit!)).Select(token => token.Position)).Holds(query.Root!))
                {
                    yield return new Stretch(hits[first], hits[last]);
                    break;
                }
            }
        }
    }

    private (bool IsWhole, int Hits, bool EndsWell) Merit(Stretch cover)
    {
        Stretch excerpt = Excerpt(cover);
        return (excerpt.Last >= cover.Last, Hits(excerpt), IsGoodEnd(excerpt.Last));
    }

    /// <summary>A long cover is cut. A short one grows to the right, and at the end of the document to the left.</summary>
    private Stretch Excerpt(Stretch cover)
    {
        int first = cover.First;
        if (Words(first, cover.Last) >= options.MaxWords)
        {
            int cut = Seek(first, cover.Last, i => Words(first, i) >= options.MaxWords);
            return new Stretch(first, Seek(cut, first, i => IsGoodEnd(i) || Words(first, i) <= options.MinWords));
        }

        int last = Seek(cover.Last, End, i => IsEnough(Words(first, i), i));
        return new Stretch(Seek(first, 0, i => IsEnough(Words(i, last), i)), last);

        bool IsEnough(int words, int edge) => words >= options.MaxWords || (words >= options.MinWords && IsGoodEnd(edge));
    }

    private void ShowFragments()
    {
        IEnumerable<Stretch> ranked = Covers().SelectMany(Pieces).Distinct().OrderBy(piece => (-Hits(piece), Words(piece.First, piece.Last)));
        foreach (Stretch piece in ranked.Where(piece => !shown.AsSpan(piece.First..(piece.Last + 1)).Contains(true)).Take((int)options.MaxFragments))
        {
            long half = (options.MaxWords + Words(piece.First, piece.Last)) / 2;
            int leftmost = Seek(piece.First, 0, i => Words(i, piece.Last) >= half || shown[i - 1]);
            int first = Seek(leftmost, piece.First, IsGoodEnd);
            int rightmost = Seek(piece.Last, End, i => Words(first, i) >= options.MaxWords || shown[i + 1]);
            Show(new Stretch(first, Seek(rightmost, piece.Last, IsGoodEnd)));
        }
    }

    /// <summary>A cover in pieces that are short enough, each from a hit to a hit.</summary>
    private IEnumerable<Stretch> Pieces(Stretch cover)
    {
        for (int last = cover.First - 1; last < cover.Last;)
        {
            int first = Seek(last + 1, cover.Last, IsHit);
            last = Seek(Seek(first, cover.Last, i => Words(first, i) >= options.MaxWords), first, IsHit);
            yield return new Stretch(first, last);
        }
    }

    private string Write()
    {
        var text = new StringBuilder();
        int start = Array.IndexOf(shown, true);
        foreach ((int i, Token token) in tokens.Index().Where(numbered => shown[numbered.Index]))
        {
            RunningStatement.RequireRoom(2L * text.Length);
            text.Append(i > start && !shown[i - 1] ? options.FragmentDelimiter : "");
            text.Append(IsRepeated(token.Type) ? ""
                : token.Type == TokenType.Tag && !options.HighlightAll ? " "
                : IsHit(i) ? options.StartSel + token.Text + options.StopSel
                : token.Text);
        }

        return text.ToString();
    }

    /// <param name="Hit">Its lexeme when the query names that, else null.</param>
    private readonly record struct Token(TokenType Type, string Text, string? Hit, int Position, int WordsSoFar, int HitsSoFar);

    private sealed record Stretch(int First, int Last);
}
