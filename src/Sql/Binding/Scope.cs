using Picodata.Core;
using Picodata.Sql.Types;

namespace Picodata.Sql;

/// <summary>A column that can be said by its bare name.</summary>
/// <param name="Name">The name.</param>
/// <param name="Value">What it stands for; for columns merged by USING possibly a COALESCE.</param>
/// <param name="IsHidden">Left out of <c>*</c>.</param>
/// <param name="Origin">Where RowDescription says it comes from.</param>
internal readonly record struct ScopeColumn(string Name, BoundExpression Value, bool IsHidden, RangeColumn Origin)
{
    public BoundExpression Value
    {
        get => InView is ({ } view, var column) ? view.ValueOf(column) : field;
    } = Value;

    /// <summary>Set for a view that is written, which must learn of each read (<see cref="BoundRange.ReadColumns"/>).</summary>
    public (BoundRange? Range, int Column) InView { get; init; }
}

/// <summary>
/// The names that expressions of one query level see: ranges for qualified names, columns for bare names and <c>*</c>. Not all
/// ranges' columns are bare: USING merges two into one.
/// </summary>
internal sealed class Scope(BindingContext context, Scope? parent = null)
{
    /// <summary>Creates a scope that is nested in another scope of the same text.</summary>
    public Scope(Scope parent)
        : this(parent.Context, parent)
    {
    }

    /// <summary>The context of the text. A view or a stored expression starts a new chain of scopes with its own context.</summary>
    public BindingContext Context { get; } = context;

    /// <summary>The enclosing query's scope; null at the top.</summary>
    public Scope? Parent { get; } = parent;

    /// <summary>Another name of the one range here: a policy names its table, whatever alias the statement gives it.</summary>
    public string? TableName { get; init; }

    public List<BoundRange> Ranges { get; } = [];

    /// <summary>The table that SET writes, also through a view; null where there is no SET.</summary>
    public BoundRange? Written { get; set; }

    public List<ScopeColumn> Columns { get; } = [];

    /// <summary>Aggregates of this level that subqueries hold; null while a clause is bound that cannot have aggregates.</summary>
    public List<OuterAggregate>? Aggregates { get; set; }

    /// <summary>The subqueries so far, where GROUP BY or DISTINCT must know one that is written twice; else null.</summary>
    public List<BoundSubquery>? Subqueries { get; set; }

    /// <summary>The ranges of this level, with those under the alias of a join.</summary>
    public IEnumerable<BoundRange> AllRanges => Ranges.Concat(Ranges.SelectMany(range => range.Join?.Ranges ?? [])).Distinct();

    /// <summary>True when the columns of a range come from this level.</summary>
    public bool Gives(BoundRange range) => AllRanges.Contains(range) || Aggregates?.Exists(known => known.Column.Range == range) == true;

    /// <summary>An equal subquery that was bound before, or this one.</summary>
    public BoundSubquery Intern(BoundSubquery subquery)
    {
        if (Subqueries is null || Conditions.IsVolatile(subquery))
        {
            return subquery;
        }

        RunningStatement.ThrowIfCancelled(Subqueries.Count);
        BoundSubquery same = Subqueries.Find(known => QueryEquality.Holds(known, subquery)) ?? subquery;
        Subqueries.Add(same);
        return same;
    }

    /// <summary>CTEs that can be named at this level.</summary>
    public Dictionary<string, BoundCte>? Ctes { get; set; }

    /// <summary>WITH RECURSIVE: called with a name before it is looked up in <see cref="Ctes"/>, so that a later item can be bound first.</summary>
    public Action<string>? BeforeCte { get; set; }

    /// <summary>Adds a FROM item under its alias; 42712 when the alias is taken.</summary>
    public void Add(BoundRange range, int position)
    {
        AddRange(range, position);
        AddColumns(range);
    }

    /// <summary>The same without its bare columns. Relations of different schemas may have one name.</summary>
    public void AddRange(BoundRange range, int position)
    {
        Context.Statement.Size.AddRange(range);
        foreach (BoundRange other in Ranges)
        {
            if (other.Alias == range.Alias && range.Alias.Length > 0 && (other.SchemaOid == range.SchemaOid || other.SchemaOid == 0 || range.SchemaOid == 0))
            {
                throw new DbException(SqlStates.DuplicateAlias, $"table name \"{range.Alias}\" specified more than once", position: position);
            }
        }

        Ranges.Add(range);
    }

    private void AddColumns(BoundRange range)
    {
        for (int i = 0; i < range.Columns.Count; i++)
        {
            RangeColumn column = range.Columns[i];
            Columns.Add(new ScopeColumn(column.Name, range.UnreadValueOf(i), column.IsHidden, column)
            {
                InView = (range.ReadColumns is null ? null : range, i),
            });
        }
    }

    /// <summary>The range with this alias at this level, or null; 42P09 when there are several.</summary>
    public BoundRange? FindRange(string alias)
    {
        BoundRange? found = null;
        foreach (BoundRange range in Ranges)
        {
            if ((TableName ?? range.Alias) == alias)
            {
                found = found is null ? range : throw new DbException(SqlStates.AmbiguousAlias, $"table reference \"{alias}\" is ambiguous");
            }
        }

        return found;
    }

    /// <summary>The column of a bare name at this level; null when there is none, 42702 when there are several.</summary>
    public ScopeColumn? FindColumn(string name, int position)
    {
        ScopeColumn? found = null;
        foreach (ScopeColumn column in Columns)
        {
            if (column.Name != name)
            {
                continue;
            }

            if (found is not null)
            {
                throw new DbException(SqlStates.AmbiguousColumn, $"column reference \"{name}\" is ambiguous", position: position);
            }

            found = column;
        }

        return found;
    }

    /// <summary>The CTE of a name, searched outwards.</summary>
    public BoundCte? FindCte(string name)
    {
        for (Scope? scope = this; scope is not null; scope = scope.Parent)
        {
            scope.BeforeCte?.Invoke(name);
            if (scope.Ctes is not null && scope.Ctes.TryGetValue(name, out BoundCte? cte))
            {
                return cte;
            }
        }

        return null;
    }
}
