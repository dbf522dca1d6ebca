using System.Text;
using Picodata.Core;

namespace Picodata.Sql.Types;

/// <summary>Where a lexeme stands in a document.</summary>
/// <param name="Position">From 1 to <see cref="Last"/>.</param>
/// <param name="Weight">0 is D, the default, and 3 is A.</param>
internal readonly record struct Occurrence(int Position, int Weight)
{
    /// <summary>Words behind this position all get it.</summary>
    public const int Last = 16383;

    public char Letter => (char)('D' - Weight);

    /// <summary>The weight of a letter in either case; -1 for other characters.</summary>
    public static int WeightOf(char letter) => "DCBA".IndexOf(char.ToUpperInvariant(letter));
}

/// <summary>A normalized word with its occurrences. It has none when they were stripped.</summary>
internal sealed record Lexeme(string Text, Occurrence[] Occurrences)
{
    public const int MostBytes = 2046, MostOccurrences = 256;

    /// <summary>Bytes of a lexeme in UTF-8; 54000 when they are too many.</summary>
    public static int BytesOf(string text)
    {
        int bytes = Encoding.UTF8.GetByteCount(text);
        return bytes <= MostBytes ? bytes : throw new DbException(SqlStates.ProgramLimitExceeded, $"word is too long ({bytes} bytes, max {MostBytes} bytes)");
    }

    public static string Quote(string text) => $"'{LargeText.Replace(LargeText.Replace(text, @"\", @"\\"), "'", "''")}'";

    public override string ToString() => Occurrences.Length == 0
        ? Quote(Text)
        : $"{Quote(Text)}:{string.Join(',', Occurrences.Select(at => at.Weight == 0 ? $"{at.Position}" : $"{at.Position}{at.Letter}"))}";
}

/// <summary>A tsvector: distinct lexemes in the order of their code points, each with distinct positions in ascending order.</summary>
internal sealed class TsVector : CustomValue
{
    private const int MostBytes = (1 << 20) - 1;

    private static readonly Comparer<Lexeme> ByText = Comparer<Lexeme>.Create((left, right) => DatumComparer.CompareText(left.Text, right.Text));

    /// <summary>What lexemes and positions take in PostgreSQL, which limits and orders vectors by it.</summary>
    private readonly int bytes;

    /// <summary>54000 for a lexeme or a vector that is too long.</summary>
    /// <param name="lexemes">In normal form already; else see <see cref="Of"/>.</param>
    public TsVector(Lexeme[] lexemes)
    {
        Lexemes = lexemes;
        foreach (Lexeme lexeme in lexemes)
        {
            bytes += Lexeme.BytesOf(lexeme.Text);
            bytes += lexeme.Occurrences.Length == 0 ? 0 : (bytes % 2) + 2 + (2 * lexeme.Occurrences.Length);
            CheckBytes(bytes);
        }
    }

    public Lexeme[] Lexemes { get; }

    public override SqlType Type => SqlType.TsVector;

    public override long Size => 48 + (88L * Lexemes.Length) + (4L * bytes);

    /// <summary>Sorts and merges. Of equal positions the highest weight stays; a lexeme keeps its first <paramref name="most"/> positions.</summary>
    public static TsVector Of(IEnumerable<Lexeme> lexemes, int most = Lexeme.MostOccurrences)
    {
        var weights = new Dictionary<string, SortedList<int, int>>(StringComparer.Ordinal);
        int length = 0;
        foreach (Lexeme lexeme in lexemes)
        {
            RunningStatement.ThrowIfCancelled();
            if (!weights.TryGetValue(lexeme.Text, out SortedList<int, int>? known))
            {
                weights[lexeme.Text] = known = [];
                length += lexeme.Text.Length;
            }

            length -= known.Count;
            foreach (Occurrence at in lexeme.Occurrences)
            {
                int position = Math.Min(at.Position, Occurrence.Last);
                known[position] = Math.Max(at.Weight, known.GetValueOrDefault(position));
                if (known.Count > most)
                {
                    known.RemoveAt(most);
                }
            }

            length += known.Count;
            CheckBytes(length);
        }

        return new([.. weights.Select(word => new Lexeme(word.Key, [.. word.Value.Select(at => new Occurrence(at.Key, at.Value))])).Order(ByText)]);
    }

    /// <summary>The lexemes that a term of a query names, whatever their weights.</summary>
    public ArraySegment<Lexeme> Find(QueryTerm term)
    {
        int found = Lexemes.AsSpan().BinarySearch(new Sought(term.Text));
        int first = found < 0 ? ~found : found, end = first;
        while (end < Lexemes.Length && term.Names(Lexemes[end].Text))
        {
            end++;
        }

        return new(Lexemes, first, end - first);
    }

    /// <summary>PostgreSQL's order, which has no meaning but to be one.</summary>
    public override int CompareTo(CustomValue other)
    {
        var right = (TsVector)other;
        int order = (bytes + (4 * Lexemes.Length), Lexemes.Length).CompareTo((right.bytes + (4 * right.Lexemes.Length), right.Lexemes.Length));
        for (int i = 0; order == 0 && i < Lexemes.Length; i++)
        {
            Occurrence[] own = Lexemes[i].Occurrences, theirs = right.Lexemes[i].Occurrences;
            order = (own.Length == 0, ByText.Compare(Lexemes[i], right.Lexemes[i]), -own.Length).CompareTo((theirs.Length == 0, 0, -theirs.Length));
            for (int k = 0; order == 0 && k < own.Length; k++)
            {
                order = (theirs[k].Position, theirs[k].Weight).CompareTo((own[k].Position, own[k].Weight));
            }
        }

        return order;
    }

    public override int Hash() => Lexemes.Aggregate(bytes, (hash, lexeme) => HashCode.Combine(hash, lexeme.Text, lexeme.Occurrences.FirstOrDefault()));

    public override string ToString() => string.Join(' ', Lexemes.AsEnumerable());

    private static void CheckBytes(int bytes)
    {
        if (bytes > MostBytes)
        {
            throw new DbException(SqlStates.ProgramLimitExceeded, $"string is too long for tsvector (max {MostBytes} bytes)");
        }
    }

    private readonly struct Sought(string text) : IComparable<Lexeme>
    {
        public int CompareTo(Lexeme? other) => DatumComparer.CompareText(text, other!.Text);
    }
}
