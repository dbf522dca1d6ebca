using Picodata.Core;
using Picodata.Sql.Functions;
using Picodata.Sql.Parsing;
using static Picodata.Sql.Deparsing.ExpressionText;
using static Picodata.Sql.Parsing.Identifiers;

namespace Picodata.Sql.Deparsing;

/// <summary>
/// Prints a query as PostgreSQL 15 shows it in definitions: every column with its table, stars written out, a line for each clause.
/// It walks the syntax tree and asks the binder's notes what names mean. What has no such form is refused with 0A000.
/// One object prints one text.
/// </summary>
internal sealed partial class QueryText
{
    private readonly CatalogSnapshot catalog;
    private readonly BindingNotes notes;
    private readonly TextLayout layout;

    /// <summary>The queries that are being printed, the innermost last.</summary>
    private readonly List<Level> levels = [];

    /// <summary>The names of all their FROM items.</summary>
    private readonly HashSet<string> taken = [];

    /// <param name="bound">The catalog that the text was bound by.</param>
    /// <param name="context">Of the session that reads: names are printed for its search path, and values by its settings.</param>
    public QueryText(CatalogSnapshot bound, BindingNotes notes, EvaluationContext context, TextLayout layout)
    {
        catalog = context.Feature<ISessionCatalog>().Catalog;
        this.notes = notes;
        this.layout = layout;
        Expressions = new ExpressionText(this, bound, notes, context, layout);
    }

    public ExpressionText Expressions { get; }

    /// <summary>The function whose body is printed; else null.</summary>
    public StoredFunction? Function { get; init; }

    /// <summary>The text of the view that is printed, for what renames have left in it; else empty.</summary>
    public string ViewText { get; init; } = "";

    /// <summary>The query of a view, with the names of the view's columns. The result has the marks of <see cref="TextLayout"/>.</summary>
    public string OfView(Query query, ViewDef view)
    {
        // PostgreSQL 15 keeps a view as a rule, which has these two
        taken.UnionWith(["old", "new"]);
        return Print(query, new Outputs(AreNamed: true, [.. view.Columns.Select(column => column.Name)]));
    }

    /// <summary>A subquery in an expression, without parentheses.</summary>
    public string OfSubquery(Query query) => Print(query, new Outputs(AreNamed: false));

    /// <summary>A query in brackets is one with the clauses behind it, unless it has such clauses itself.</summary>
    private static Query Flat(Query outer)
    {
        while (outer.Body is NestedBody { Query: var inner })
        {
            bool isLimited = (inner.Limit ?? inner.Offset) is not null;
            if ((outer.With is not null && inner.With is not null) || (outer.OrderBy.Count > 0 && (inner.OrderBy.Count > 0 || isLimited))
                || (isLimited && (outer.Limit ?? outer.Offset) is not null))
            {
                throw Unprintable();
            }

            outer = new Query(outer.With ?? inner.With, inner.Body, [.. outer.OrderBy, .. inner.OrderBy], outer.Limit ?? inner.Limit, outer.Offset ?? inner.Offset, inner.Locking)
            {
                WithTies = outer.WithTies || inner.WithTies,
            };
        }

        return outer;
    }

    private static Query AsQuery(QueryBody body) => Flat(new Query(null, body, [], null, null, []));

    private static bool IsBare(Query query) => query is { With: null, OrderBy.Count: 0, Limit: null, Offset: null, Locking.Count: 0 };

    private static string Names(IEnumerable<Identifier> names) => string.Join(", ", names.Select(name => Quote(name.Name)));

    private string Print(Query query, Outputs outputs)
    {
        query = Flat(query);
        return Within([.. ((query.Body as SelectBody)?.From ?? []).Select(ItemOf)], query.With, level =>
        {
            level.HasSources |= query.Body is not SelectBody;
            string body = query.Body switch
            {
                SelectBody select => Select(select, query.OrderBy, outputs, level),
                ValuesBody values => Values(values, query.OrderBy, outputs),
                _ => SetOperation((Parsing.SetBody)query.Body, outputs)
                    + OrderByPlace(query.OrderBy, [.. notes.SetOperations[(Parsing.SetBody)query.Body].Targets.Select(target => target.Column.Name)], place => $"{place + 1}"),
            };
            return body + Limits(query) + string.Concat(query.Locking.Select(clause => Locks(clause, level)));
        });
    }

    /// <summary>Prints a statement behind its WITH, with its FROM items in sight.</summary>
    private string Within(IReadOnlyList<FromItem> roots, WithClause? with, Func<Level, string> print)
    {
        StackGuard.Check();
        int indent = layout.Indent;
        Level level = Open(roots, with);
        string text = With(with) + print(level);
        taken.ExceptWith(level.Items.Select(item => item.Name).OfType<string>());
        levels.RemoveAt(levels.Count - 1);
        layout.Indent = indent;
        return text;
    }

    private Level Open(IReadOnlyList<FromItem> roots, WithClause? with)
    {
        var level = new Level(roots, roots.Aggregate(new List<FromItem>(), (all, root) => root.AddAllTo(all)), with) { HasSources = roots.Count > 0 };
        FromNames.Choose(roots, level.Items, taken);
        levels.Add(level);
        return level;
    }

    private string With(WithClause? with)
    {
        if (with is null)
        {
            return "";
        }

        layout.Indent += TextLayout.Step;
        string tables = string.Join(", ", with.Tables.Select(CommonTable));
        layout.Indent -= TextLayout.Step;
        return $"{layout.Lead}WITH {(with.IsRecursive ? "RECURSIVE " : "")}{tables}{layout.LineOrBlank()}";
    }

    private string CommonTable(CommonTable table)
    {
        string query = Print(table.Statement, notes.Statements.GetValueOrDefault(table.Statement), new Outputs(AreNamed: true));
        string text = $"{Quote(table.Name)}{(table.Columns.Count > 0 ? $"({Names(table.Columns)})" : "")} AS "
            + table.IsMaterialized switch { true => "MATERIALIZED ", false => "NOT MATERIALIZED ", null => "" } + $"({layout.Line()}{query}{layout.Line()})";
        if (table.Search is { } search)
        {
            text += $" SEARCH {(search.IsDepthFirst ? "DEPTH" : "BREADTH")} FIRST BY {Names(search.Columns)} SET {Quote(search.Sequence)}";
        }

        return table.Cycle is { } cycle ? $"{text} CYCLE {Names(cycle.Columns)} SET {Quote(cycle.Mark)}{Marks(cycle)} USING {Quote(cycle.Path)}" : text;
    }

    /// <summary>The grammar takes constants here, with their types in front and no casts.</summary>
    private string Marks(CycleClause cycle)
    {
        SqlType type = Expressions.CommonType([cycle.Marked, cycle.Unmarked]);
        string marks = $" TO {Expressions.Assigned(cycle.Marked, type).Text} DEFAULT {Expressions.Assigned(cycle.Unmarked, type).Text}";
        return marks == " TO true DEFAULT false" ? "" : marks;
    }

    private string SetOperation(Parsing.SetBody set, Outputs outputs)
    {
        StackGuard.Check();
        outputs = outputs with { Types = [.. notes.SetOperations[set].Targets.Select(target => target.Column.Type)] };
        (Query left, Query right) = (AsQuery(set.Left), AsQuery(set.Right));
        string text = Inner(left) switch
        {
            null => Arm(left, outputs) + layout.LineOrBlank(),
            var first when first.Operator == set.Operator && first.IsAll == set.IsAll => SetOperation(first, outputs) + layout.LineOrBlank(),
            var first => Nested(first, outputs) + layout.Line(") "),
        };
        outputs = outputs with { AreNamed = false };
        return $"{text}{set.Operator.ToString().ToUpperInvariant()} {(set.IsAll ? "ALL " : "")}"
            + (Inner(right) is { } second ? Nested(second, outputs) + layout.Line(")") : layout.Line() + Arm(right, outputs));

        static Parsing.SetBody? Inner(Query arm) => IsBare(arm) ? arm.Body as Parsing.SetBody : null;
    }

    private string Nested(Parsing.SetBody set, Outputs outputs)
    {
        layout.Indent += TextLayout.Step;
        string text = "(" + layout.Line() + SetOperation(set, outputs);
        layout.Indent -= TextLayout.Step;
        return text;
    }

    private string Arm(Query arm, Outputs outputs) => IsBare(arm) ? Print(arm, outputs) : $"({Print(arm, outputs)})";

    private string Limits(Query query)
    {
        string offset = query.Offset is null ? "" : layout.Clause(" OFFSET ", 0) + Expressions.Assigned(query.Offset, SqlType.Int8).Text;
        string? limit = query.Limit is null ? null : Expressions.Assigned(query.Limit, SqlType.Int8).Text;
        return offset + (limit is null ? "" : query.WithTies ? $"{layout.Clause(" FETCH FIRST ", 0)}({limit}) ROWS WITH TIES" : layout.Clause(" LIMIT ", 0) + limit);
    }

    private string Locks(LockingClause clause, Level level)
    {
        string strength = clause.Strength switch
        {
            LockStrength.KeyShare => " FOR KEY SHARE",
            LockStrength.Share => " FOR SHARE",
            LockStrength.NoKeyUpdate => " FOR NO KEY UPDATE",
            _ => " FOR UPDATE",
        };
        IEnumerable<FromItem> items = clause.Tables.Count == 0
            ? level.Items.Where(item => item.Relation is not null || item.Source is QuerySource)
            : clause.Tables.Select(table => level.Items.First(item => item.WrittenName == table.Name));
        string wait = clause.Wait switch { LockWait.NoWait => " NOWAIT", LockWait.SkipLocked => " SKIP LOCKED", _ => "" };
        return string.Concat(items.Select(item => $"{layout.Clause(strength, 0)} OF {Quote(item.Name!)}{wait}"));
    }

    /// <summary>What is asked of a query's columns from outside.</summary>
    /// <param name="AreNamed">Somebody sees their names, so each expression gets one.</param>
    /// <param name="Names">Those of the view, in place of the query's own.</param>
    /// <param name="Types">For literals without a type, which are text otherwise.</param>
    private sealed record Outputs(bool AreNamed, IReadOnlyList<string>? Names = null, IReadOnlyList<SqlType>? Types = null);

    /// <summary>One query.</summary>
    /// <param name="Roots">The list of its FROM.</param>
    /// <param name="Items">Those and the items inside of them.</param>
    private sealed record Level(IReadOnlyList<FromItem> Roots, IReadOnlyList<FromItem> Items, WithClause? With)
    {
        /// <summary>It has FROM items, or is a set operation or VALUES.</summary>
        public bool HasSources { get; set; }

        /// <summary>Its columns are printed without their table, unless a subquery names them.</summary>
        public bool HasBareColumns { get; set; }

        /// <summary>Its WINDOW clause, as it is printed.</summary>
        public IReadOnlyList<(string Name, string Text)> Windows { get; set; } = [];
    }
}
