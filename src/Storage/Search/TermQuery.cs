namespace Picodata.Storage;

/// <summary>Selects rows of a search index by their terms. A term is a string of bytes, and terms are ordered byte by byte.</summary>
public abstract record TermQuery
{
    /// <summary>Longer terms are cut to this length, in rows and in queries. That adds candidates, and loses none.</summary>
    public const int LongestTerm = 32;

    /// <summary>The rows that have this term.</summary>
    public static TermQuery Exact(ReadOnlySpan<byte> term) => Between(term, term);

    /// <summary>The rows with a term that begins with these bytes.</summary>
    public static TermQuery Prefix(ReadOnlySpan<byte> start)
    {
        byte[] last = new byte[LongestTerm];
        Array.Fill(last, byte.MaxValue);
        Cut(start).CopyTo(last);
        return Between(start, last);
    }

    /// <summary>The rows with a term between these two, both included.</summary>
    public static TermQuery Between(ReadOnlySpan<byte> first, ReadOnlySpan<byte> last) =>
        new TermSpan(Cut(first).ToArray(), Cut(last).ToArray());

    /// <summary>The rows that all parts select. Null stands for all rows, in the parts and in the result.</summary>
    public static TermQuery? All(IEnumerable<TermQuery?> parts) => parts.OfType<TermQuery>().ToArray() switch
    {
        [] => null,
        [var only] => only,
        var several => new TermCount(several.Length, several),
    };

    /// <summary>The rows that any part selects. Null stands for all rows, in the parts and in the result.</summary>
    public static TermQuery? Any(IEnumerable<TermQuery?> parts) => AtLeast(1, parts);

    /// <summary>The rows that this many parts select. Null stands for all rows, in the parts and in the result.</summary>
    public static TermQuery? AtLeast(int count, IEnumerable<TermQuery?> parts)
    {
        TermQuery?[] given = [.. parts];
        TermQuery[] narrowing = [.. given.OfType<TermQuery>()];
        count -= given.Length - narrowing.Length;
        return count <= 0 ? null : new TermCount(count, narrowing);
    }

    internal static ReadOnlySpan<byte> Cut(ReadOnlySpan<byte> term) => term[..Math.Min(term.Length, LongestTerm)];
}

/// <summary>Selects the rows that have a term between two others, both included.</summary>
internal sealed record TermSpan(byte[] First, byte[] Last) : TermQuery;

/// <summary>Selects the rows that at least a number of its parts select.</summary>
internal sealed record TermCount(int Least, TermQuery[] Parts) : TermQuery;
