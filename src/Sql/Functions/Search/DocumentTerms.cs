using System.Text;
using Picodata.Core;
using Picodata.Sql.Types;
using Picodata.Storage;

namespace Picodata.Sql.Functions;

/// <summary>The terms of a <c>tsvector</c> are its lexemes in UTF-8. Positions and weights are left to the check.</summary>
internal sealed class DocumentTerms : SearchClass
{
    /// <summary>Deeper parts of a query do not narrow it.</summary>
    private const int MostDepth = 64;

    public override void AddTerms(in Datum value, ITermSink terms)
    {
        Span<byte> buffer = stackalloc byte[TermQuery.LongestTerm + 4];
        foreach (Lexeme lexeme in value.As<TsVector>().Lexemes)
        {
            System.Text.Unicode.Utf8.FromUtf16(lexeme.Text, buffer, out _, out int length);
            terms.Add(buffer[..length]);
        }
    }

    public override bool Serves(string sign, SqlType operand) => sign is "@@" or "@@@" && operand == SqlType.TsQuery;

    public override TermQuery? QueryOf(string sign, in Datum operand, TypeContext settings) =>
        operand.As<TsQuery>().Root is { } root ? QueryOf(root, 0) : TermQuery.Any([]);

    private static TermQuery? QueryOf(QueryNode node, int depth)
    {
        StackGuard.Check();
        if (node is QueryTerm term)
        {
            byte[] lexeme = Encoding.UTF8.GetBytes(term.Text);
            return term.IsPrefix ? TermQuery.Prefix(lexeme) : TermQuery.Exact(lexeme);
        }

        if (node is not QueryOperation { Left: not null } operation || depth > MostDepth)
        {
            return null;
        }

        List<TermQuery?> parts = OperandsOf(operation).ConvertAll(operand => QueryOf(operand, depth + 1));
        return operation.Kind == QueryOperator.Or ? TermQuery.Any(parts) : TermQuery.All(parts);
    }

    /// <summary>The operands of a chain of one operator, such as <c>a | b | c</c>.</summary>
    private static List<QueryNode> OperandsOf(QueryOperation chain)
    {
        List<QueryNode> operands = [];
        var pending = new Stack<QueryNode>([chain]);
        while (pending.TryPop(out QueryNode? node))
        {
            if (node is QueryOperation link && link.Kind == chain.Kind)
            {
                pending.Push(link.Left!);
                pending.Push(link.Right);
            }
            else
            {
                operands.Add(node);
            }
        }

        return operands;
    }
}
