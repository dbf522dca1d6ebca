using Picodata.Core;
using Picodata.Sql.Types;

namespace Picodata.Sql.Functions;

/// <summary>
/// One evaluation of an SQL/JSON path. Items are found one at a time, so that a test for existence ends at the first and a
/// silent query keeps those before an error. Lax mode looks into arrays where one item is wanted, takes an item for an array
/// of one, and passes over items of another structure.
/// </summary>
/// <param name="variables">An object; null for the operators, whose variables are all JSON null.</param>
/// <param name="zoned">The session whose zone makes local times comparable with zoned ones; null forbids that.</param>
internal sealed class PathRun(PathValue path, JsonNode root, JsonNode? variables, TypeContext? zoned)
{
    /// <param name="Current">The value of <c>@</c>.</param>
    /// <param name="Last">The value of <c>last</c>.</param>
    /// <param name="IsLenient">An item of another structure gives nothing, instead of an error.</param>
    private readonly record struct Scope(JsonNode Current, int Last, bool IsLenient);

    private readonly PathMethods methods = new(root);

    /// <summary>Errors of the data make a predicate unknown and are what <c>silent</c> hides. Those of the path are not.</summary>
    public static bool IsOfData(DbException error) => error.SqlState.StartsWith("22", StringComparison.Ordinal) && error.InnerException is not FormatException;

    public IEnumerable<JsonNode> Items() => Items(path.Root, new Scope(root, 0, !path.IsStrict));

    public bool Exists() => Exists(path.Root, new Scope(root, 0, !path.IsStrict));

    /// <summary>Strict mode looks at every item, since a later one may be an error.</summary>
    private bool Exists(PathNode node, Scope scope) =>
        path.IsStrict ? Items(node, scope).Aggregate(false, (_, _) => true)
        : node.Kind == PathKind.Sign ? Unwrapped(node.Left!, scope).Exists(item => item.Kind == JsonKind.Number)
        : Items(node, scope).Any();

    private IEnumerable<JsonNode> Items(PathNode node, Scope scope)
    {
        StackGuard.Check();
        PathNode.CheckStack();
        return node.Kind switch
        {
            PathKind.Root => [root],
            PathKind.Current => [scope.Current],
            PathKind.Last => [JsonNode.OfNumber(Numeric.FromInt64(scope.Last))],
            PathKind.Literal => [node.Literal],
            PathKind.Variable => [Variable(node.Text)],
            PathKind.Sign => Unwrapped(node.Left!, scope).Select(item => Signed(node.Text, item)),
            PathKind.Sum or PathKind.Product => [Calculate(node, scope)],
            _ when node.IsPredicate => [Test(node, scope) is { } truth ? JsonNode.OfBool(truth) : JsonNode.Null],
            _ => Accessed(node, scope),
        };
    }

    private JsonNode Variable(string name) => variables is null
        ? JsonNode.Null
        : variables.Member(name) ?? throw new DbException(SqlStates.UndefinedObject, $"could not find jsonpath variable \"{name}\"");

    private List<JsonNode> Unwrap(JsonNode item) => item.Kind == JsonKind.Array && !path.IsStrict ? item.Items : [item];

    private List<JsonNode> Unwrapped(PathNode node, Scope scope)
    {
        var items = new List<JsonNode>();
        foreach (JsonNode item in Items(node, scope))
        {
            items.AddRange(Unwrap(item));
            RunningStatement.RequireRoom(32L * items.Count);
        }

        return items;
    }

    private IEnumerable<JsonNode> Accessed(PathNode node, Scope scope)
    {
        IEnumerable<JsonNode> operands = Items(node.Left!, scope);
        bool takesArrays = node is { Kind: PathKind.Elements or PathKind.AllElements or PathKind.Descendants } or { Kind: PathKind.Method, Text: "type" or "size" };
        foreach (JsonNode operand in takesArrays ? operands : operands.SelectMany(Unwrap))
        {
            RunningStatement.ThrowIfCancelled();
            foreach (JsonNode item in Access(node, operand, scope with { IsLenient = scope.IsLenient || node.FollowsDescendants }))
            {
                yield return item;
            }
        }
    }

    private IEnumerable<JsonNode> Access(PathNode node, JsonNode item, Scope scope)
    {
        bool isObject = item.Kind == JsonKind.Object;
        List<JsonNode>? elements = item.Kind == JsonKind.Array ? item.Items : path.IsStrict ? null : [item];
        return node.Kind switch
        {
            PathKind.Member when item.Member(node.Text) is { } value => [value],
            PathKind.Member when isObject => Misfit(SqlStates.SqlJsonMemberNotFound, $"JSON object does not contain key \"{node.Text}\""),
            PathKind.Member => Misfit(SqlStates.SqlJsonMemberNotFound, "jsonpath member accessor can only be applied to an object"),
            PathKind.AllMembers => isObject ? Children(item) : Misfit(SqlStates.SqlJsonObjectNotFound, "jsonpath wildcard member accessor can only be applied to an object"),
            PathKind.AllElements => elements ?? Misfit(SqlStates.SqlJsonArrayNotFound, "jsonpath wildcard array accessor can only be applied to an array"),
            PathKind.Elements when elements is null => Misfit(SqlStates.SqlJsonArrayNotFound, "jsonpath array accessor can only be applied to an array"),
            PathKind.Elements => node.Subscripts.SelectMany(each => Slice(elements, each.From, each.To, scope with { Last = elements.Count - 1 })),
            PathKind.Descendants => Descend(item, 0, node.Levels, []),
            PathKind.Filter => Test(node.Right!, scope with { Current = item }) == true ? [item] : [],
            _ when node.Text != "size" => methods.Apply(node, item),
            _ when elements is null => Misfit(SqlStates.SqlJsonArrayNotFound, "jsonpath item method .size() can only be applied to an array"),
            _ => [JsonNode.OfNumber(Numeric.FromInt64(elements.Count))],
        };

        IEnumerable<JsonNode> Misfit(string state, string message) => scope.IsLenient ? [] : throw new DbException(state, message);
    }

    private static IEnumerable<JsonNode> Children(JsonNode item) => item.Kind == JsonKind.Object ? item.SortedMembers().Select(member => member.Value) : item.Items;

    private static List<JsonNode> Descend(JsonNode item, int level, (int From, int To) levels, List<JsonNode> found)
    {
        StackGuard.Check();
        PathNode.CheckStack();
        if (level >= levels.From || (levels == (PathNode.LastLevel, PathNode.LastLevel) && level > 0 && !item.IsContainer))
        {
            found.Add(item);
        }

        foreach (JsonNode child in level < levels.To ? Children(item) : [])
        {
            Descend(child, level + 1, levels, found);
        }

        return found;
    }

    private List<JsonNode> Slice(List<JsonNode> elements, PathNode first, PathNode? last, Scope scope)
    {
        int from = Subscript(first, scope);
        int to = last is null ? from : Subscript(last, scope);
        if (!scope.IsLenient && (from < 0 || from > to || to > scope.Last))
        {
            throw new DbException(SqlStates.InvalidSqlJsonSubscript, "jsonpath array subscript is out of bounds");
        }

        (from, to) = (Math.Max(from, 0), Math.Min(to, scope.Last));
        return from > to ? [] : elements.GetRange(from, to - from + 1);
    }

    private int Subscript(PathNode node, Scope scope)
    {
        Numeric index = Items(node, scope).Take(2).ToList() is [{ Kind: JsonKind.Number } only]
            ? only.Number.Truncate(0)
            : throw new DbException(SqlStates.InvalidSqlJsonSubscript, "jsonpath array subscript is not a single numeric value");
        return index.Abs() <= Numeric.FromInt64(int.MaxValue)
            ? (int)index.ToInt64()
            : throw new DbException(SqlStates.InvalidSqlJsonSubscript, "jsonpath array subscript is out of integer range");
    }

    private static JsonNode Signed(string sign, JsonNode item) => item.Kind == JsonKind.Number
        ? JsonNode.OfNumber(sign == "-" ? -item.Number : item.Number)
        : throw new DbException(SqlStates.SqlJsonNumberNotFound, $"operand of unary jsonpath operator {sign} is not a numeric value");

    private JsonNode Calculate(PathNode node, Scope scope)
    {
        List<JsonNode> lefts = Unwrapped(node.Left!, scope), rights = Unwrapped(node.Right!, scope);
        Numeric left = Single(lefts, "left"), right = Single(rights, "right");
        return JsonNode.OfNumber(node.Text switch
        {
            "+" => left + right,
            "-" => left - right,
            "*" => left * right,
            "/" => left / right,
            _ => left % right,
        });

        Numeric Single(List<JsonNode> items, string side) => items is [{ Kind: JsonKind.Number } only]
            ? only.Number
            : throw new DbException(SqlStates.SingletonSqlJsonItemRequired, $"{side} operand of jsonpath operator {node.Text} is not a single numeric value");
    }

    /// <summary>The truth of a predicate; null is unknown.</summary>
    private bool? Test(PathNode node, Scope scope)
    {
        StackGuard.Check();
        PathNode.CheckStack();
        try
        {
            return node.Kind switch
            {
                PathKind.And => Test(node.Left!, scope) is var left && left == false ? false : left & Test(node.Right!, scope),
                PathKind.Or => Test(node.Left!, scope) is var left && left == true ? true : left | Test(node.Right!, scope),
                PathKind.Not => !Test(node.Left!, scope),
                PathKind.IsUnknown => Test(node.Left!, scope) is null,
                PathKind.Exists => Exists(node.Left!, scope),
                _ => TestPairs(node, scope),
            };
        }
        catch (DbException error) when (IsOfData(error))
        {
            return null;
        }
    }

    /// <summary>True when some pair of items holds. In strict mode one pair that is unknown makes all unknown.</summary>
    private bool? TestPairs(PathNode node, Scope scope)
    {
        List<JsonNode> lefts = Unwrapped(node.Left!, scope);
        List<JsonNode> rights = node.Kind == PathKind.Comparison ? Unwrapped(node.Right!, scope) : [.. Items(node.Right!, scope)];
        bool? any = false;
        foreach (JsonNode left in lefts)
        {
            RunningStatement.ThrowIfCancelled();
            foreach (JsonNode right in rights)
            {
                bool? holds = node.Kind == PathKind.Comparison ? Compare(node.Text, left, right) : Matches(node, left, right);
                if (path.IsStrict ? holds is null : holds == true)
                {
                    return holds;
                }

                any |= holds;
            }
        }

        return any;
    }

    private static bool? Matches(PathNode node, JsonNode text, JsonNode pattern) =>
        !PathMethods.IsString(text) || !PathMethods.IsString(pattern) ? null
        : node.Kind == PathKind.StartsWith ? text.Text.StartsWith(pattern.Text, StringComparison.Ordinal)
        : RegexPattern.IsMatch(text.Text, pattern.Text, node.RegexFlags);

    private bool? Compare(string comparison, JsonNode left, JsonNode right)
    {
        if (left.Kind != right.Kind || (left is PathMoment) != (right is PathMoment))
        {
            return left.Kind == JsonKind.Null || right.Kind == JsonKind.Null ? comparison == "!=" : null;
        }

        int? order = left.Kind switch
        {
            JsonKind.Null or JsonKind.Bool => left.Bool.CompareTo(right.Bool),
            JsonKind.Number => Numeric.Compare(left.Number, right.Number),
            JsonKind.String => left is PathMoment moment ? moment.CompareTo((PathMoment)right, zoned) : DatumComparer.CompareText(left.Text, right.Text),
            _ => null,
        };
        return order switch
        {
            null => null,
            < 0 => comparison is "<" or "<=" or "!=",
            > 0 => comparison is ">" or ">=" or "!=",
            _ => comparison is "==" or "<=" or ">=",
        };
    }
}
