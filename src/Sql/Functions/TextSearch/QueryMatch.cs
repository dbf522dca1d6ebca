using Picodata.Core;
using Picodata.Sql.Types;

namespace Picodata.Sql.Functions;

/// <summary>Whether a document satisfies a query. Inside of a phrase, each operand stands for the positions at which its matches end.</summary>
/// <param name="positionsOf">Where a term occurs; null when it does, but its positions were stripped.</param>
internal sealed class QueryMatch(Func<QueryTerm, IEnumerable<int>?> positionsOf)
{
    private static readonly Ends Nowhere = new([], IsInverted: false, Width: 0);

    /// <summary>The operator <c>@@</c>.</summary>
    public static bool Holds(TsVector vector, TsQuery query) => query.Root is { } root && Holds(vector, root);

    public bool Holds(QueryNode node)
    {
        Enter();
        return node switch
        {
            QueryTerm term => positionsOf(term)?.Any() ?? true,
            QueryOperation { Kind: QueryOperator.Not } negation => !Holds(negation.Right),
            QueryOperation { Kind: QueryOperator.And } both => Holds(both.Left!) && Holds(both.Right),
            QueryOperation { Kind: QueryOperator.Or } either => Holds(either.Left!) || Holds(either.Right),
            _ => EndsOf(node) is { IsEmpty: false },
        };
    }

    /// <summary>Only a phrase needs positions, so the other operators are decided without collecting them.</summary>
    private static bool Holds(TsVector vector, QueryNode node)
    {
        if (node is QueryTerm term)
        {
            return Occurs(vector, term);
        }

        Enter();
        var operation = (QueryOperation)node;
        return operation.Kind switch
        {
            QueryOperator.Not => !Holds(vector, operation.Right),
            QueryOperator.And => Holds(vector, operation.Left!) && Holds(vector, operation.Right),
            QueryOperator.Or => Holds(vector, operation.Left!) || Holds(vector, operation.Right),
            _ => MatchesPhrase(vector, operation),
        };
    }

    private static bool MatchesPhrase(TsVector vector, QueryOperation phrase) =>
        new QueryMatch(term => PositionsIn(vector, term)).Holds(phrase);

    private static bool Occurs(TsVector vector, QueryTerm term)
    {
        foreach (Lexeme lexeme in vector.Find(term))
        {
            if (term.Weights == 0 || lexeme.Occurrences.Length == 0 || Array.Exists(lexeme.Occurrences, term.Takes))
            {
                return true;
            }
        }

        return false;
    }

    private static IEnumerable<int>? PositionsIn(TsVector vector, QueryTerm term)
    {
        ArraySegment<Lexeme> found = vector.Find(term);
        return found.Any(lexeme => lexeme.Occurrences.Length == 0) ? null : found.SelectMany(lexeme => lexeme.Occurrences).Where(term.Takes).Select(at => at.Position);
    }

    private static void Enter()
    {
        StackGuard.Check();
        RunningStatement.ThrowIfCancelled();
    }

    /// <summary>Null when it cannot be told, because positions were stripped.</summary>
    private Ends? EndsOf(QueryNode node)
    {
        Enter();
        if (node is not QueryOperation operation)
        {
            return positionsOf((QueryTerm)node) is { } positions ? Nowhere with { Positions = [.. positions] } : null;
        }

        Ends? right = EndsOf(operation.Right);
        if (operation.Left is null)
        {
            return right is null ? null : right with { IsInverted = !right.IsInverted };
        }

        Ends? left = EndsOf(operation.Left);
        if (operation.Kind != QueryOperator.Or && (left is { IsEmpty: true } || right is { IsEmpty: true }))
        {
            return Nowhere;
        }

        return left is null || right is null ? null : Combine(operation, left.IsEmpty ? Nowhere : left, right.IsEmpty ? Nowhere : right);
    }

    /// <summary>Operands of AND and OR are aligned at their starts, those of a phrase one behind the other.</summary>
    private static Ends Combine(QueryOperation operation, Ends left, Ends right)
    {
        bool isPhrase = operation.Kind == QueryOperator.Phrase;
        int width = isPhrase ? left.Width + operation.Distance + right.Width : Math.Max(left.Width, right.Width);
        int leftShift = width - left.Width, rightShift = isPhrase ? 0 : width - right.Width;
        bool elsewhere = Apply(left.IsInverted, right.IsInverted);
        IEnumerable<int> candidates = left.Positions.Select(end => end + leftShift).Concat(right.Positions.Select(end => end + rightShift));
        return new Ends([.. candidates.Where(end => Apply(left.Has(end - leftShift), right.Has(end - rightShift)) != elsewhere)], elsewhere, width);

        bool Apply(bool first, bool second) => operation.Kind == QueryOperator.Or ? first || second : first && second;
    }

    /// <param name="IsInverted">Matches end everywhere but at the positions.</param>
    /// <param name="Width">From the first position of a match to its last.</param>
    private sealed record Ends(HashSet<int> Positions, bool IsInverted, int Width)
    {
        public bool IsEmpty => Positions.Count == 0 && !IsInverted;

        public bool Has(int position) => Positions.Contains(position) != IsInverted;
    }
}
