using System.Text;
using Picodata.Core;

namespace Picodata.Sql.Types;

/// <summary>With the numbers of the binary form.</summary>
internal enum QueryOperator : byte { Not = 1, And, Or, Phrase }

/// <summary>A part of a tsquery.</summary>
internal abstract class QueryNode(int count, long bytes)
{
    /// <summary>Nodes from here down.</summary>
    public int Count { get; } = count;

    /// <summary>Of all terms from here down, each with an end mark.</summary>
    public long Bytes { get; } = bytes;
}

/// <summary>A lexeme that is looked for.</summary>
internal sealed class QueryTerm(string text, int weights = 0, bool isPrefix = false) : QueryNode(1, Lexeme.BytesOf(text) + 1)
{
    public string Text { get; } = text;

    /// <summary>A bit for each <see cref="Occurrence.Weight"/> that counts; 0 for any.</summary>
    public int Weights { get; } = weights;

    public bool IsPrefix { get; } = isPrefix;

    public bool Names(string lexeme) => IsPrefix ? lexeme.StartsWith(Text, StringComparison.Ordinal) : lexeme == Text;

    public bool Takes(Occurrence at) => Weights == 0 || (Weights & (1 << at.Weight)) != 0;

    public override string ToString()
    {
        string marks = (IsPrefix ? "*" : "") + string.Concat("ABCD".Where(letter => (Weights & (1 << Occurrence.WeightOf(letter))) != 0));
        return marks.Length == 0 ? Lexeme.Quote(Text) : $"{Lexeme.Quote(Text)}:{marks}";
    }
}

/// <summary>An operator with its operands.</summary>
internal sealed class QueryOperation : QueryNode
{
    public const int MostDistance = 16384;

    private const int MostNodes = 1 << 16, MostBytes = 1 << 20;

    /// <summary>54000 when the query gets too large, 22023 for a distance out of range.</summary>
    public QueryOperation(QueryOperator kind, QueryNode? left, QueryNode right, long distance = 0)
        : base(1 + right.Count + (left?.Count ?? 0), right.Bytes + (left?.Bytes ?? 0))
    {
        if (Count > MostNodes || Bytes > MostBytes)
        {
            throw new DbException(SqlStates.ProgramLimitExceeded, $"tsquery is too large (max {MostNodes} nodes and {MostBytes} bytes)");
        }

        (Kind, Left, Right, Distance) = (kind, left, right, kind == QueryOperator.Phrase ? CheckDistance(distance) : 0);
    }

    public QueryOperator Kind { get; }

    /// <summary>Null for NOT.</summary>
    public QueryNode? Left { get; }

    public QueryNode Right { get; }

    /// <summary>Of a phrase: positions from the end of the left operand to the start of the right one.</summary>
    public int Distance { get; }

    /// <summary>An operand that is missing leaves the other one.</summary>
    public static QueryNode? Join(QueryOperator kind, QueryNode? left, QueryNode? right, long distance = 0) =>
        left is null || right is null ? left ?? right : new QueryOperation(kind, left, right, distance);

    public static QueryNode? Not(QueryNode? operand) => operand is null ? null : new QueryOperation(QueryOperator.Not, null, operand);

    /// <summary>Higher binds more tightly.</summary>
    public static int Precedence(QueryOperator kind) => kind switch { QueryOperator.Or => 1, QueryOperator.And => 2, QueryOperator.Phrase => 3, _ => 4 };

    /// <summary>22023 when out of range.</summary>
    public static int CheckDistance(long distance) => distance is >= 0 and <= MostDistance ? (int)distance : throw new DbException(
        SqlStates.InvalidParameterValue, $"distance in phrase operator must be an integer value between zero and {MostDistance} inclusive");
}

/// <summary>A tsquery. As in PostgreSQL, weights and prefix marks do not count when queries are compared.</summary>
internal sealed class TsQuery(QueryNode? root) : CustomValue
{
    /// <summary>Null for the empty query, which matches nothing.</summary>
    public QueryNode? Root => root;

    public override SqlType Type => SqlType.TsQuery;

    public override long Size => 32 + (root is null ? 0 : (72L * root.Count) + (2 * root.Bytes));

    public IEnumerable<QueryTerm> Terms => Nodes().OfType<QueryTerm>();

    /// <summary>One term for each text, in order. It is kept, because a ranking asks for it in every row.</summary>
    public QueryTerm[] DistinctTerms =>
        field ??= [.. Terms.DistinctBy(term => term.Text).OrderBy(term => term.Text, Comparer<string>.Create(DatumComparer.CompareText))];

    /// <summary>Each operator, then its right operand, then its left one.</summary>
    public IEnumerable<QueryNode> Nodes()
    {
        var pending = new Stack<QueryNode?>([root]);
        while (pending.TryPop(out QueryNode? node))
        {
            if (node is QueryOperation operation)
            {
                pending.Push(operation.Left);
                pending.Push(operation.Right);
            }

            if (node is not null)
            {
                yield return node;
            }
        }
    }

    public override int CompareTo(CustomValue other)
    {
        QueryNode? right = ((TsQuery)other).Root;
        int order = (root?.Count, root?.Bytes).CompareTo((right?.Count, right?.Bytes));
        return order != 0 ? order : Compare(root, right);
    }

    public override int Hash() => Terms.Aggregate(0, (hash, term) => HashCode.Combine(hash, term.Text));

    public override string ToString()
    {
        var text = new StringBuilder();
        Write(root, 0, text);
        return text.ToString();
    }

    private static void Write(QueryNode? node, int least, StringBuilder text)
    {
        StackGuard.Check();
        if (node is not QueryOperation operation)
        {
            text.Append(node);
            return;
        }

        int own = QueryOperation.Precedence(operation.Kind);
        text.Append(own < least ? "( " : "");
        Write(operation.Left, own, text);
        text.Append(operation.Kind switch
        {
            QueryOperator.Not => "!",
            QueryOperator.And => " & ",
            QueryOperator.Or => " | ",
            _ => operation.Distance == 1 ? " <-> " : $" <{operation.Distance}> ",
        });
        Write(operation.Right, operation.Kind == QueryOperator.Phrase ? own + 1 : own, text);
        text.Append(own < least ? " )" : "");
    }

    private static int Compare(QueryNode? first, QueryNode? second)
    {
        StackGuard.Check();
        return (first, second) switch
        {
            (QueryTerm a, QueryTerm b) => (Checksum(b.Text), DatumComparer.CompareText(a.Text, b.Text)).CompareTo((Checksum(a.Text), 0)),
            (QueryOperation a, QueryOperation b) => (b.Kind, Compare(a.Right, b.Right), Compare(a.Left, b.Left), b.Distance).CompareTo((a.Kind, 0, 0, a.Distance)),
            _ => (first is QueryTerm).CompareTo(second is QueryTerm),
        };
    }

    /// <summary>PostgreSQL orders terms by a CRC-32 of its own, which takes the reflected polynomial but shifts to the left.</summary>
    private static int Checksum(string text)
    {
        uint sum = uint.MaxValue;
        foreach (byte next in Encoding.UTF8.GetBytes(text))
        {
            uint rest = (sum >> 24) ^ next;
            for (int bit = 0; bit < 8; bit++)
            {
                rest = (rest >> 1) ^ ((rest & 1) * 0xEDB88320);
            }

            sum = rest ^ (sum << 8);
        }

        return (int)~sum;
    }
}
