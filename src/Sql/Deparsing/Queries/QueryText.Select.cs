using Picodata.Core;
using Picodata.Sql.Parsing;
using static Picodata.Sql.Deparsing.ExpressionText;
using static Picodata.Sql.Parsing.Identifiers;

namespace Picodata.Sql.Deparsing;

// One SELECT or VALUES, with its ORDER BY.
internal sealed partial class QueryText
{
    private const string Unnamed = "?column?", ValuesName = "\"*VALUES*\"";

    /// <summary>The name of the window of the innermost query that is printed so; null when there is none.</summary>
    public string? WindowNamed(string text) => levels[^1].Windows.FirstOrDefault(window => window.Text == text).Name;

    private static int PlaceOf(Expr key, IReadOnlyList<string> names) =>
        key is ColumnExpr column ? names.Index().First(name => name.Item == column.Parts[0]).Index : (int)((LiteralExpr)key).Value.AsInt - 1;

    private string Select(SelectBody select, IReadOnlyList<OrderItem> order, Outputs outputs, Level level)
    {
        layout.Indent += TextLayout.Step;
        level.Windows = [.. select.Windows.Select(window => (window.Name, Expressions.Window(window.Spec)))];
        List<Target> targets = Targets(select.Items, outputs);
        string distinct = select.DistinctOn.Count > 0 ? $" DISTINCT ON ({string.Join(", ", select.DistinctOn.Select(SortKey).Distinct())})" : select.IsDistinct ? " DISTINCT" : "";
        string groups = string.Join(", ", GroupItems(select.GroupBy, key => Expressions.Key(KeyOf(key, targets))));
        string windows = string.Join(", ", level.Windows.Select(window => $"{Quote(window.Name)} AS {window.Text}"));
        return $"{layout.Lead}{(select.IsReturn ? "RETURN" + layout.Outputs([targets[0].Part.Text]) : "SELECT" + distinct + List(targets, outputs))}{From(" FROM ", level.Roots)}{Where(select.Where)}"
            + (groups.Length == 0 ? "" : layout.Clause(" GROUP BY ", 1) + (select.IsGroupByDistinct ? "DISTINCT " : "") + groups)
            + (select.Having is null ? "" : layout.Clause(" HAVING ", 0) + Expressions.Assigned(select.Having, SqlType.Bool).Text)
            + (windows.Length == 0 ? "" : layout.Clause(" WINDOW ", 1) + windows)
            + OrderBy(order, SortKey);

        string SortKey(Expr key)
        {
            // a bare name would be taken for the output of that name
            string text = Expressions.Key(KeyOf(key, targets));
            return targets.Where((target, i) => Quote(outputs.Names?[i] ?? target.Name) == text && target.Part.Text != text).Any() ? throw Unprintable() : text;
        }
    }

    private string Where(Expr? condition) => condition is null ? "" : layout.Clause(" WHERE ", 1) + Expressions.Assigned(condition, SqlType.Bool).Text;

    private List<Target> Targets(IReadOnlyList<SelectItem> items, Outputs outputs)
    {
        var targets = new List<Target>();
        foreach (SelectItem item in items)
        {
            targets.AddRange(item.Expr is StarExpr or FieldStarExpr
                ? Expressions.Spread(item.Expr).Select(column => new Target(column.Part, column.Name))
                : [new Target(Expressions.Output(item.Expr, outputs.Types?.ElementAtOrDefault(targets.Count) ?? SqlType.Text), NameOf(item))]);
        }

        return targets;

        // the binder calls TRUE "bool", and PostgreSQL 15 does not name it
        string NameOf(SelectItem item) => !outputs.AreNamed && item is { Alias: null, Expr: LiteralExpr } ? Unnamed : OutputNames.OfItem(item);
    }

    private string List(List<Target> targets, Outputs outputs) => layout.Outputs(targets.Select((target, i) =>
        (outputs.Names?[i] ?? target.Name) is var name && name == (target.Part.Column ?? (outputs.AreNamed ? null : Unnamed)) ? target.Part.Text : $"{target.Part.Text} AS {Quote(name)}"));

    /// <summary>A key that names an output, by its place or its name, is printed as that output's expression.</summary>
    private Part KeyOf(Expr key, List<Target> targets) => key is LiteralExpr or ColumnExpr && !notes.Values.ContainsKey(key)
        ? targets[PlaceOf(key, targets.ConvertAll(target => target.Name))].Part
        : Expressions.Output(key, SqlType.Text);

    private IEnumerable<string> GroupItems(IReadOnlyList<Expr> items, Func<Expr, string> key)
    {
        IEnumerable<string> texts = items.SelectMany(item => item is RowExpr row ? row.Items.Select(key) : [Item(item, isSet: false)]);
        return items.Any(item => item is GroupingSetExpr) ? texts : texts.Distinct();

        string Item(Expr item, bool isSet)
        {
            StackGuard.Check();
            return item switch
            {
                GroupingSetExpr { Items.Count: 0 } => "()",
                GroupingSetExpr { Kind: "sets" } sets => $"GROUPING SETS ({string.Join(", ", Members(sets).Select(member => Item(member, isSet: true)))})",
                GroupingSetExpr set => $"{set.Kind.ToUpperInvariant()}({string.Join(", ", set.Items.Select(member => Item(member, isSet: false)))})",
                RowExpr row => $"({string.Join(", ", row.Items.Select(key).Distinct())})",
                _ => isSet ? $"({key(item)})" : key(item),
            };
        }

        static IEnumerable<Expr> Members(GroupingSetExpr sets)
        {
            StackGuard.Check();
            return sets.Items.SelectMany(member => member is GroupingSetExpr { Kind: "sets" } inner ? Members(inner) : [member]);
        }
    }

    private string OrderBy(IReadOnlyList<OrderItem> order, Func<Expr, string> key) => order.Count == 0 ? "" : layout.Clause(" ORDER BY ", 1) + Ordered(order, key);

    private string OrderByPlace(IReadOnlyList<OrderItem> order, IReadOnlyList<string> names, Func<int, string> key) => OrderBy(order, e => key(PlaceOf(e, names)));

    /// <summary>VALUES cannot name its columns: a view that has other names for them selects from it.</summary>
    private string Values(ValuesBody values, IReadOnlyList<OrderItem> order, Outputs outputs)
    {
        layout.Indent += TextLayout.Step;
        string[] names = [.. values.Rows[0].Select((_, i) => $"column{i + 1}")];
        string rows = Rows(values, [.. names.Select((_, i) => Expressions.CommonType(values.Rows.Select(row => row[i]), outputs.Types?.ElementAtOrDefault(i)))]);
        if (outputs.Names?.SequenceEqual(names) != false)
        {
            return layout.Lead + rows + OrderByPlace(order, names, place => $"{place + 1}");
        }

        List<Target> targets = [.. names.Select(name => new Target(new Part($"{ValuesName}.{name}") { Column = name }, name))];
        return $"{layout.Lead}SELECT{List(targets, outputs)}{layout.Clause(" FROM ", 2)}({rows}) {ValuesName}{OrderByPlace(order, names, place => targets[place].Part.Text)}";
    }

    private string Rows(ValuesBody values, IReadOnlyList<SqlType> types) =>
        "VALUES " + string.Join(", ", values.Rows.Select(row => $"({string.Join(',', row.Select((value, i) => Expressions.Assigned(value, types[i]).Text))})"));

    private readonly record struct Target(Part Part, string Name);
}
