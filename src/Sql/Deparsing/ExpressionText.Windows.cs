using Picodata.Core;
using Picodata.Sql.Parsing;

namespace Picodata.Sql.Deparsing;

// Keys of sorting and grouping, and windows.
internal sealed partial class ExpressionText
{
    /// <summary>
    /// The list of ORDER BY. NULLS FIRST and LAST are printed whenever they were written: without them NULL is lowest here and highest in PostgreSQL,
    /// which leaves out what is its default.
    /// </summary>
    public static string Ordered(IReadOnlyList<OrderItem> items, Func<Expr, string> key) =>
        string.Join(", ", items.Select(item => (Key: key(item.Expr), Item: item)).DistinctBy(one => one.Key).Select(one =>
            one.Key + (one.Item.Operator is not (null or "<" or ">") ? throw Unprintable() : one.Item.IsDescending ? " DESC" : "")
            + one.Item.Nulls switch { NullsOrder.First => " NULLS FIRST", NullsOrder.Last => " NULLS LAST", _ => "" }));

    /// <summary>A key of ORDER BY, GROUP BY or the like. A number alone would be a place, and a call alone might be ROLLUP.</summary>
    public string Key(Part part) => part.Typed ?? (part.Column is null && (layout.IsPretty || part.IsCall) ? $"({part.Text})" : part.Text);

    /// <summary>A window in its parentheses.</summary>
    public string Window(WindowSpec spec)
    {
        string?[] parts =
        [
            spec.BaseName is null ? null : Identifiers.Quote(spec.BaseName),
            spec.PartitionBy.Count == 0 ? null : "PARTITION BY " + string.Join(", ", spec.PartitionBy.Select(WindowKey).Distinct()),
            spec.OrderBy.Count == 0 ? null : "ORDER BY " + Ordered(spec.OrderBy, WindowKey),
            spec.Frame is null ? null : Frame(spec.Frame),
        ];
        return $"({string.Join(' ', parts.OfType<string>())})";

        string WindowKey(Expr key) => Key(Output(key, SqlType.Text));
    }

    /// <summary>A window that is the same as a named one goes by that name.</summary>
    private string Over(WindowSpec spec)
    {
        string? text = spec.Name is null ? Window(spec) : null;
        return (spec.Name ?? queries.WindowNamed(text!)) is { } name ? Identifiers.Quote(name) : text!;
    }

    private string Frame(WindowFrame frame)
    {
        string exclusion = frame.Exclusion switch
        {
            Parsing.FrameExclusion.NoOthers => "",
            Parsing.FrameExclusion.CurrentRow => " EXCLUDE CURRENT ROW",
            var other => " EXCLUDE " + other.ToString().ToUpperInvariant(),
        };
        return $"{frame.Unit.ToString().ToUpperInvariant()} {(frame.HasBetween ? $"BETWEEN {End(frame.Start)} AND {End(frame.End)}" : End(frame.Start))}{exclusion}";

        string End(FrameBound end) => end.Kind switch
        {
            Parsing.FrameBoundKind.UnboundedPreceding => "UNBOUNDED PRECEDING",
            Parsing.FrameBoundKind.UnboundedFollowing => "UNBOUNDED FOLLOWING",
            Parsing.FrameBoundKind.CurrentRow => "CURRENT ROW",
            var kind => $"{Assigned(end.Offset!, notes.OffsetTypes[end]).Text} {kind.ToString().ToUpperInvariant()}",
        };
    }
}
