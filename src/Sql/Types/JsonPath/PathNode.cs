using Picodata.Core;

namespace Picodata.Sql.Types;

/// <summary>In four groups, which <see cref="PathNode"/> tells apart by their order: values, arithmetic, predicates, accessors.</summary>
internal enum PathKind
{
    Root, Current, Last, Literal, Variable,
    Sign, Sum, Product,
    Or, And, Not, IsUnknown, Exists, Comparison, StartsWith, LikeRegex,
    Member, AllMembers, Elements, AllElements, Descendants, Filter, Method,
}

/// <summary>A node of a parsed SQL/JSON path.</summary>
/// <param name="Text">The operator, or the name of a member, a variable or a method; for like_regex its flags.</param>
/// <param name="Left">The first operand; for an accessor, what it is applied to.</param>
/// <param name="Right">The second operand, a filter's predicate, a pattern or a method's argument.</param>
internal sealed record PathNode(PathKind Kind, string Text = "", PathNode? Left = null, PathNode? Right = null)
{
    /// <summary><c>last</c> as a level of <c>.**</c>.</summary>
    public const int LastLevel = int.MaxValue;

    public JsonNode Literal { get; init; } = JsonNode.Null;

    public IReadOnlyList<(PathNode From, PathNode? To)> Subscripts { get; init; } = [];

    public (int From, int To) Levels { get; init; }

    /// <summary>Accessors behind <c>.**</c> pass over items of another structure, in strict mode too.</summary>
    public bool FollowsDescendants { get; } = Kind >= PathKind.Member && (Left!.Kind == PathKind.Descendants || Left.FollowsDescendants);

    public bool IsPredicate => Kind is >= PathKind.Or and <= PathKind.LikeRegex;

    public bool IsAccessor => Kind >= PathKind.Member;

    /// <summary>The flags of like_regex as those of SQL's regular expressions.</summary>
    public string RegexFlags => (Text.Contains('i') ? "i" : "") + (Text.Contains('q'), Text.Contains('s'), Text.Contains('m')) switch
    {
        (true, _, _) => "q",
        (_, true, true) => "w",
        (_, true, false) => "s",
        (_, false, true) => "n",
        _ => "p",
    };

    /// <summary>54001 when the stack is nearly used up.</summary>
    public static void CheckStack()
    {
        if (!StackGuard.HasRoom())
        {
            throw new DbException(SqlStates.StatementTooComplex, "stack depth limit exceeded", "The JSON path is nested too deeply.");
        }
    }
}
