using System.Globalization;
using Picodata.Core;
using Picodata.Sql.Functions;

namespace Picodata.Sql.Types;

/// <summary>
/// Parses an SQL/JSON path. From weak to strong: <c>||</c>, <c>&amp;&amp;</c>, comparisons, sums, products, signs, accessors.
/// Predicates and values are read by the same rules; each operator then checks which of the two it was given.
/// </summary>
internal sealed class PathParser(string source)
{
    private static readonly string[] Methods = ["abs", "size", "type", "floor", "double", "ceiling", "keyvalue", "datetime"];

    private readonly PathLexer token = new(source);
    private int openFilters;
    private int openSubscripts;

    public PathValue Parse()
    {
        token.Next();
        if (token.Kind == PathToken.End)
        {
            throw new DbException(SqlStates.InvalidTextRepresentation, $"invalid input syntax for type jsonpath: \"{source}\"");
        }

        bool isStrict = !Accept("lax") && Accept("strict");
        PathNode root = ParseOr();
        Take(PathToken.End);
        return new PathValue(root, isStrict);
    }

    private bool Is(string text) => token.Kind is PathToken.Symbol or PathToken.Word && token.Text.Equals(text, StringComparison.OrdinalIgnoreCase);

    private bool Accept(string text)
    {
        bool isThere = Is(text);
        if (isThere)
        {
            token.Next();
        }

        return isThere;
    }

    private void Expect(string text)
    {
        if (!Accept(text))
        {
            throw token.Error();
        }
    }

    private string Take(PathToken kind) => token.Kind == kind ? token.Next() : throw token.Error();

    private PathNode Predicate(PathNode node) => node.IsPredicate ? node : throw token.Error();

    private PathNode Value(PathNode node) => node.IsPredicate ? throw token.Error() : node;

    private static PathNode Literal(JsonNode value) => new(PathKind.Literal) { Literal = value };

    private PathNode ParseString() => Literal(JsonNode.OfString(Take(PathToken.String)));

    private PathNode ParseOr() => ParseChain(PathKind.Or, ParseAnd, Predicate, "||");

    private PathNode ParseAnd() => ParseChain(PathKind.And, ParseCondition, Predicate, "&&");

    private PathNode ParseSum() => ParseChain(PathKind.Sum, ParseProduct, Value, "+", "-");

    private PathNode ParseProduct() => ParseChain(PathKind.Product, ParseSigned, Value, "*", "/", "%");

    private PathNode ParseChain(PathKind kind, Func<PathNode> operand, Func<PathNode, PathNode> check, params string[] symbols)
    {
        PathNode.CheckStack();
        PathNode left = operand();
        while (symbols.Any(Is))
        {
            left = new PathNode(kind, token.Next(), check(left), check(operand()));
        }

        return left;
    }

    private PathNode ParseParenthesized()
    {
        Expect("(");
        PathNode inner = ParseOr();
        Expect(")");
        return inner;
    }

    private PathNode ParseCondition()
    {
        StackGuard.Check();
        if (Accept("!"))
        {
            return new PathNode(PathKind.Not, Left: Is("exists") ? ParseCondition() : Predicate(ParseParenthesized()));
        }

        if (Accept("exists"))
        {
            return new PathNode(PathKind.Exists, Left: Value(ParseParenthesized()));
        }

        PathNode left = ParseSum();
        if (token is { Kind: PathToken.Symbol, Text: "==" or "!=" or "<>" or "<" or "<=" or ">" or ">=" })
        {
            return new PathNode(PathKind.Comparison, token.Next().Replace("<>", "!="), Value(left), Value(ParseSum()));
        }

        if (Accept("starts"))
        {
            Expect("with");
            return new PathNode(PathKind.StartsWith, "starts with", Value(left), token.Kind == PathToken.Variable ? ParsePrimary() : ParseString());
        }

        if (Accept("is"))
        {
            Expect("unknown");
            return new PathNode(PathKind.IsUnknown, Left: Predicate(left));
        }

        return Accept("like_regex") ? ParseRegex(Value(left)) : left;
    }

    private PathNode ParseRegex(PathNode operand)
    {
        const string Known = "ismxq";
        PathNode pattern = ParseString();
        string flags = Accept("flag") ? Take(PathToken.String) : "";
        if (!flags.All(Known.Contains))
        {
            throw new DbException(SqlStates.SyntaxError, "invalid input syntax for type jsonpath", $"Unrecognized flag in \"{flags}\" of LIKE_REGEX predicate.");
        }

        if (flags.Contains('x') && !flags.Contains('q'))
        {
            throw new DbException(SqlStates.FeatureNotSupported, "XQuery \"x\" flag (expanded regular expressions) is not implemented");
        }

        var node = new PathNode(PathKind.LikeRegex, string.Concat(Known.Where(flags.Contains)), operand, pattern);

        // a bad pattern is an error of the path, whatever it is applied to
        _ = RegexPattern.IsMatch("", pattern.Literal.Text, node.RegexFlags);
        return node;
    }

    private PathNode ParseSigned()
    {
        StackGuard.Check();
        PathNode.CheckStack();
        if (Is("+") || Is("-"))
        {
            string sign = token.Next();
            PathNode operand = Value(ParseSigned());
            return operand.Literal.Kind != JsonKind.Number ? new PathNode(PathKind.Sign, sign, operand)
                : sign == "-" ? Literal(JsonNode.OfNumber(-operand.Literal.Number))
                : operand;
        }

        PathNode node = Is("(") ? ParseParenthesized() : ParsePrimary();
        while (Is(".") || Is("[") || Is("?"))
        {
            node = token.Next() switch
            {
                "." => ParseDotted(node),
                "[" => ParseSubscripts(node),
                _ => ParseFilter(node),
            };
        }

        return node;
    }

    private PathNode ParsePrimary()
    {
        PathNode node = (token.Kind, token.Text) switch
        {
            (PathToken.String, _) => Literal(JsonNode.OfString(token.Text)),
            (PathToken.Number, _) => Literal(JsonNode.OfNumber(Numeric.Parse(token.Text))),
            (PathToken.Variable, _) => new PathNode(PathKind.Variable, token.Text),
            (PathToken.Word, "null") => Literal(JsonNode.Null),
            (PathToken.Word, "true" or "false") => Literal(JsonNode.OfBool(token.Text == "true")),
            (PathToken.Symbol, "$") => new PathNode(PathKind.Root, "$"),
            (PathToken.Symbol, "@") => openFilters > 0 ? new PathNode(PathKind.Current, "@") : throw token.Error("@ is not allowed in root expressions"),
            _ when Is("last") => openSubscripts > 0 ? new PathNode(PathKind.Last, "last") : throw token.Error("LAST is allowed only in array subscripts"),
            _ => throw token.Error(),
        };
        token.Next();
        return node;
    }

    private PathNode ParseDotted(PathNode operand)
    {
        if (Accept("*"))
        {
            return new PathNode(PathKind.AllMembers, Left: operand);
        }

        if (Accept("**"))
        {
            return new PathNode(PathKind.Descendants, Left: operand) { Levels = Accept("{") ? ParseLevels() : (0, PathNode.LastLevel) };
        }

        string? method = Array.Find(Methods, Is);
        string name = token.Kind == PathToken.String ? token.Next() : Take(PathToken.Word);
        if (method is null || !Accept("("))
        {
            return new PathNode(PathKind.Member, name, operand);
        }

        PathNode? template = method == "datetime" && !Is(")") ? ParseString() : null;
        Expect(")");
        return new PathNode(PathKind.Method, method, operand, template);
    }

    private (int, int) ParseLevels()
    {
        int from = ParseLevel();
        int to = Accept("to") ? ParseLevel() : from;
        Expect("}");
        return (from, to);
    }

    private int ParseLevel() => Accept("last") ? PathNode.LastLevel
        : int.TryParse(Take(PathToken.Number), CultureInfo.InvariantCulture, out int level) ? level
        : throw token.Error();

    private PathNode ParseSubscripts(PathNode operand)
    {
        if (Accept("*"))
        {
            Expect("]");
            return new PathNode(PathKind.AllElements, Left: operand);
        }

        var subscripts = new List<(PathNode, PathNode?)>();
        openSubscripts++;
        do
        {
            subscripts.Add((Value(ParseSum()), Accept("to") ? Value(ParseSum()) : null));
        }
        while (Accept(","));
        openSubscripts--;
        Expect("]");
        return new PathNode(PathKind.Elements, Left: operand) { Subscripts = subscripts };
    }

    private PathNode ParseFilter(PathNode operand)
    {
        openFilters++;
        PathNode predicate = Predicate(ParseParenthesized());
        openFilters--;
        return new PathNode(PathKind.Filter, Left: operand, Right: predicate);
    }
}
