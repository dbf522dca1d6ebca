using Picodata.Core;

namespace Picodata.Sql.Types;

/// <summary>Reads the syntax of tsquery, or that of a web search box: words, "phrases", <c>or</c> and <c>-</c>, where nothing is an error.</summary>
internal sealed class QueryReader
{
    private const string Signs = "!&|()<";

    private readonly LexemeScanner scanner;
    private readonly IQueryWords? configuration;
    private readonly bool isWeb;

    /// <summary>The operator behind the operand that was read last; null when none follows.</summary>
    private (QueryOperator Kind, int Distance)? next;

    private QueryReader(string text, IQueryWords? configuration, bool isWeb)
    {
        scanner = new LexemeScanner(text, SqlType.TsQuery);
        this.configuration = configuration;
        this.isWeb = isWeb;
    }

    /// <summary>Null for a query without lexemes; 42601 for bad syntax.</summary>
    /// <param name="configuration">Normalizes each word; null takes words as they are.</param>
    public static QueryNode? Read(string text, IQueryWords? configuration = null, bool isWeb = false)
    {
        var reader = new QueryReader(text, configuration, isWeb);
        QueryNode? root = reader.scanner.SkipSpaces() ? reader.Expression(0).Node : null;
        return reader.scanner.SkipSpaces() ? throw reader.scanner.Error() : root;
    }

    private static Part Join(QueryOperator kind, int distance, Part left, Part right)
    {
        int gap = Math.Min(left.After + distance + right.Before, QueryOperation.MostDistance);
        QueryNode? node = QueryOperation.Join(kind, left.Node, right.Node, gap);
        if (kind == QueryOperator.Phrase)
        {
            return new Part(node, left.Node is null ? gap : left.Before, right.Node is null ? gap : right.After);
        }

        return (left.Node, right.Node) switch
        {
            (null, null) => left.Before > right.Before ? left : right,
            (null, _) => right,
            (_, null) => left,
            _ => new Part(node),
        };
    }

    private Part Expression(int least)
    {
        StackGuard.Check();
        Part left = isWeb ? WebOperand() : Operand();
        next = isWeb ? WebOperator() : Operator();
        while (next is var (kind, distance) && QueryOperation.Precedence(kind) >= least)
        {
            left = Join(kind, distance, left, Expression(QueryOperation.Precedence(kind) + 1));
        }

        return left;
    }

    private Part Operand()
    {
        StackGuard.Check();
        if (!scanner.SkipSpaces())
        {
            throw scanner.Error("no operand");
        }

        if (scanner.Accept('!'))
        {
            Part operand = Operand();
            return operand with { Node = QueryOperation.Not(operand.Node) };
        }

        if (scanner.Accept('('))
        {
            Part inner = Expression(0);
            return scanner.Accept(')') ? inner : throw scanner.Error();
        }

        return (Signs + ":").Contains(scanner.Next) ? throw scanner.Error() : new Part(Term());
    }

    private QueryNode? Term()
    {
        string word = scanner.Word(Signs + ":");
        bool hasMarks = scanner.Accept(':'), isPrefix = false;
        int weights = 0;
        while (hasMarks && (scanner.Next == '*' || Occurrence.WeightOf(scanner.Next) >= 0))
        {
            isPrefix |= scanner.Next == '*';
            weights |= scanner.Next == '*' ? 0 : 1 << Occurrence.WeightOf(scanner.Next);
            scanner.Skip();
        }

        return configuration is null ? new QueryTerm(word, weights, isPrefix) : configuration.ToQuery(word, QueryOperator.Phrase, weights, isPrefix);
    }

    private (QueryOperator, int)? Operator()
    {
        scanner.SkipSpaces();
        if (!scanner.Accept('<'))
        {
            return scanner.Accept('&') ? (QueryOperator.And, 0) : scanner.Accept('|') ? (QueryOperator.Or, 0) : null;
        }

        int distance = scanner.Accept('-') ? 1 : QueryOperation.CheckDistance(scanner.Number(QueryOperation.MostDistance + 1));
        return scanner.Accept('>') ? (QueryOperator.Phrase, distance) : throw scanner.Error();
    }

    private Part WebOperand()
    {
        StackGuard.Check();
        if (!scanner.SkipSpaces(Signs))
        {
            return default;
        }

        if (scanner.Accept('-'))
        {
            return new Part(QueryOperation.Not(WebOperand().Node));
        }

        bool isQuoted = scanner.Accept('"');
        string words = isQuoted ? scanner.Until("\"", least: 0) : scanner.Until(Signs + ":\" \t\n\v\f\r", least: 1);
        if (isQuoted)
        {
            scanner.Accept('"');
        }

        return new Part(configuration!.ToQuery(words, QueryOperator.Phrase));
    }

    private (QueryOperator, int)? WebOperator()
    {
        if (!scanner.SkipSpaces(Signs))
        {
            return null;
        }

        bool isOr = scanner.Rest is ['o' or 'O', 'r' or 'R', not ('-' or '_') and var behind, .. var rest] && !char.IsLetterOrDigit(behind) && !rest.IsWhiteSpace();
        scanner.Skip(isOr ? 2 : 0);
        return (isOr ? QueryOperator.Or : QueryOperator.And, 0);
    }

    /// <summary>A part of the query without its stop words, and the positions that those took at its two ends: a phrase around it spans them.</summary>
    private readonly record struct Part(QueryNode? Node, int Before = 0, int After = 0);
}
