using Picodata.Core;
using Picodata.Sql.Parsing;

namespace Picodata.Sql.Deparsing;

/// <summary>A column of a <see cref="FromItem"/>.</summary>
/// <param name="ownName">What it is called when the item has no list of names; null for a column of a join, which is called as in its side.</param>
/// <param name="value">What the query's names for it are bound to; null when it came to its table after the view was made.</param>
internal sealed class FromColumn(string? ownName, BoundExpression? value)
{
    public string OwnName => ownName ?? (Left ?? Right)!.Name!;

    public BoundExpression? Value => value;

    /// <summary>From the list of names that the query gave its item.</summary>
    public string? Alias { get; set; }

    /// <summary>As it is printed; <see cref="FromNames"/> chooses it.</summary>
    public string? Name { get; set; }

    /// <summary>It is no column of the joins above.</summary>
    public bool IsHidden { get; init; }

    /// <summary>In a join: the columns of the sides that it comes from. A merged column has both.</summary>
    public FromColumn? Left { get; init; }

    /// <inheritdoc cref="Left"/>
    public FromColumn? Right { get; init; }

    /// <summary>The one of these whose value a merged column has, as it is; null when it is converted, or comes from either.</summary>
    public FromColumn? Same { get; init; }
}

/// <summary>A table, subquery, function or join in the FROM of a query that is printed.</summary>
/// <param name="writtenName">What the stored text calls it; null for a join without an alias.</param>
internal sealed class FromItem(TableSource source, string? writtenName, IReadOnlyList<FromColumn> columns)
{
    public TableSource Source => source;

    public string? WrittenName => writtenName;

    /// <summary>Those that a join merges come first.</summary>
    public IReadOnlyList<FromColumn> Columns => columns;

    /// <summary>The table or view; null for other items.</summary>
    public Relation? Relation { get; init; }

    /// <summary>The table is read without its partitions.</summary>
    public bool IsOnly { get; init; }

    /// <summary>The alias that the user gave it, not one that keeps the old name of a table.</summary>
    public string? Alias { get; init; }

    /// <summary>As it is printed; <see cref="FromNames"/> chooses it. Null for a join without an alias.</summary>
    public string? Name { get; set; }

    /// <summary>The sides of a join; null for other items.</summary>
    public (FromItem Left, FromItem Right)? Sides { get; init; }

    /// <summary>The names of the columns that a join merges, as they were written.</summary>
    public IReadOnlyList<string> Using { get; init; } = [];

    /// <summary>The parts of this join are being printed: they see what its alias hides from others.</summary>
    public bool IsOpen { get; set; }

    /// <summary>The items inside of it from left to right, each join behind its sides, and last itself.</summary>
    public List<FromItem> AddAllTo(List<FromItem> all)
    {
        StackGuard.Check();
        Sides?.Left.AddAllTo(all);
        Sides?.Right.AddAllTo(all);
        all.Add(this);
        return all;
    }

    /// <summary>The item and the column by which a value is named; null when it is none of this item.</summary>
    public (FromItem Item, FromColumn Column)? Find(BoundExpression value)
    {
        StackGuard.Check();
        if (Sides is not var (left, right) || (Alias is not null && !IsOpen))
        {
            return Columns.FirstOrDefault(column => value.Equals(column.Value)) is { } own ? (this, own) : null;
        }

        return left.Find(value) ?? right.Find(value) ?? Columns.Take(Using.Count).FirstOrDefault(column => value.Equals(column.Value)) switch
        {
            null => null,
            { Same: { } same } merged => (same == merged.Left ? left : right).Find(same.Value!),
            var merged => (this, merged),
        };
    }
}
