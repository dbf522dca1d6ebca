using Picodata.Core;
using Picodata.Sql.Parsing;
using static Picodata.Sql.Deparsing.ExpressionText;
using static Picodata.Sql.Parsing.Identifiers;

namespace Picodata.Sql.Deparsing;

// The FROM items of queries, and the names by which their columns are said.
internal sealed partial class QueryText
{
    /// <summary>A stored expression is being printed, and none of its subqueries.</summary>
    public bool IsInTable => levels is [{ HasBareColumns: true }];

    /// <summary>The stored expressions of a table follow: they say its columns by their bare names.</summary>
    /// <param name="range">The table's, or null for none.</param>
    public void OpenTable(BoundRange? range) =>
        Open(range is null ? [] : [new FromItem(new NamedSource(new ObjectName([range.Alias])), range.Alias, ColumnsOf(range))], null).HasBareColumns = true;

    /// <summary>The column that a name is bound to.</summary>
    public Part Column(BoundExpression value)
    {
        for (int at = levels.Count - 1; at >= 0; at--)
        {
            if (levels[at].Roots.Select(root => root.Find(value)).FirstOrDefault(found => found is not null) is not var (item, column))
            {
                continue;
            }

            // a merged column has a bare name only, which a subquery may have too
            bool isBare = item.Name is null || (levels[at].HasBareColumns && at == levels.Count - 1);
            return isBare && levels.Skip(at + 1).SelectMany(level => level.Items).Any(inner => inner.Columns.Any(other => other.Name == column.Name))
                ? throw Unprintable()
                : new Part(isBare ? Quote(column.Name!) : Qualify(item.Name!, column.Name!)) { Column = column.Name };
        }

        throw Unprintable();
    }

    /// <summary>What a table has without having it as a column. A bare name is that of the query's only table.</summary>
    public Part SystemColumn(ColumnExpr column)
    {
        string name = column.Parts[^1];
        FromItem[] meant = column.Parts.Count == 1 ? [.. levels[^1].Items] : [.. levels.SelectMany(level => level.Items).Where(item => item.WrittenName == column.Parts[^2])];
        return meant is [{ Sides: null } table] ? new Part(IsInTable ? name : Qualify(table.Name!, name)) { Column = name } : throw Unprintable();
    }

    /// <summary>The whole row of a FROM item, and whether that is a table or view.</summary>
    public (string Text, bool IsOfRelation) WholeRow(string writtenName, BoundRow row)
    {
        FromItem? item = levels.SelectMany(level => level.Items).LastOrDefault(one => one.WrittenName == writtenName
            && one.Columns.Where(column => !column.IsHidden).Select(column => column.Value).SequenceEqual(row.Fields));

        // the names of the fields are part of the value
        return item is not null && item.Columns.Where(column => !column.IsHidden).Select(column => column.Name).SequenceEqual(row.Names!)
            ? ($"{Quote(item.Name!)}.*", item.Relation is not null)
            : throw Unprintable();
    }

    /// <summary>An input of the function, counted from 0. Where there are tables it has the function's name in front.</summary>
    public string Parameter(int place) => Function!.Parameters.Where(parameter => parameter.IsInput).ElementAt(place).Name switch
    {
        "" => $"${place + 1}",
        var name => levels.Exists(level => level.HasSources) ? Qualify(Function.Name, name) : Quote(name),
    };

    /// <summary>Whether an expression reads a column of the innermost query.</summary>
    public bool ReadsOwnColumns(Expr e)
    {
        StackGuard.Check();
        // the binder does not take all calls in FROM, or the rows of a comparison, as expressions
        if (e is FunctionCallExpr or RowExpr)
        {
            return ((e as FunctionCallExpr)?.Arguments ?? ((RowExpr)e).Items).Any(ReadsOwnColumns);
        }

        bool isFound = false;
        QueryWalker.VisitExpression(
            notes.Values.GetValueOrDefault(e, BoundConstant.True),
            node => isFound |= node is BoundColumn && levels[^1].Items.Any(item => item.Columns.Any(column => node.Equals(column.Value))));
        return isFound;
    }

    private static FromColumn[] ColumnsOf(BoundRange range) => [.. range.Columns.Select((column, i) => new FromColumn(column.Name, range.ValueOf(i)) { IsHidden = column.IsHidden })];

    private static Relation? RelationOf(BoundSource source) => source switch
    {
        BoundTableSource table => table.Table,
        BoundVirtualSource system => system.Table,
        BoundSubquerySource subquery => subquery.View,
        _ => null,
    };

    private static FromItem RelationItem(TableSource source, string? alias, Read read, BoundRange range)
    {
        var columns = new List<FromColumn>();
        foreach ((int ordinal, ColumnDef column) in read.Relation.Columns.Index().Where(column => !column.Item.IsHidden))
        {
            int place = read.Ordinals is null ? ordinal : Array.IndexOf(read.Ordinals, ordinal);
            bool hasAlias = place >= 0 && range.Columns.Take(place).Count(before => !before.IsHidden) < source.ColumnAliases.Count;
            columns.Add(new FromColumn(column.Name, place < 0 ? null : range.ValueOf(place)) { Alias = hasAlias ? range.Columns[place].Name : null });
        }

        return new FromItem(source, range.Alias, columns) { Relation = read.Relation, IsOnly = read.IsOnly, Alias = alias };
    }

    private FromItem ItemOf(TableSource source)
    {
        StackGuard.Check();
        if (source is JoinSource join)
        {
            return JoinItem(join);
        }

        var leaf = (BoundLeaf)notes.Sources[source];
        if (source is NamedSource { IndexedBy: not null })
        {
            throw Unprintable();
        }

        if (ReadBy(source) is { } read)
        {
            return RelationItem(source, ViewMarks.IsMarked(ViewText, (source as NamedSource)?.Name.Position ?? source.Position) ? null : source.Alias, read, leaf.Range);
        }

        // PostgreSQL 15 needs an alias for a subquery; this is the one of later versions
        return new FromItem(source, leaf.Range.Alias is "" ? "unnamed_subquery" : leaf.Range.Alias, ColumnsOf(leaf.Range)) { Alias = source.Alias };
    }

    /// <summary>The relation that a source reads, also through the subqueries that keep its columns as the view knew them; null for other sources.</summary>
    private Read? ReadBy(TableSource source)
    {
        StackGuard.Check();
        if (RelationOf(notes.Sources[source]) is { } relation)
        {
            return new Read(relation, ((NamedSource)source).Name.IsOnly);
        }

        if (source is not QuerySource { Query: var query } || !IsBare(query)
            || query.Body is not SelectBody { From: [var inner], Where: null, IsDistinct: false, GroupBy.Count: 0, Having: null } select
            || !ViewMarks.IsMarked(ViewText, select.Position) || ReadBy(inner) is not { } below)
        {
            return null;
        }

        BoundRange range = ((BoundLeaf)notes.Sources[inner]).Range;
        int[] places =
        [
            .. select.Items.Select(item =>
                item.Expr is ColumnExpr && notes.Values[item.Expr] is BoundColumn column && column.Range == range ? below.Ordinals?[column.Column] ?? column.Column : -1),
        ];
        return places.Contains(-1) ? null : below with { Ordinals = places };
    }

    private FromItem JoinItem(JoinSource join)
    {
        RunningStatement.ThrowIfCancelled();
        (FromItem left, FromItem right) = (ItemOf(join.Left), ItemOf(join.Right));
        var columns = new List<FromColumn>();
        foreach ((ScopeColumn merged, BoundExpression first, BoundExpression second) in notes.Merged[join])
        {
            (FromColumn ofLeft, FromColumn ofRight) = (Side(left, first), Side(right, second));
            FromColumn[] givers = join.Kind switch { Parsing.JoinKind.Left => [ofLeft], Parsing.JoinKind.Right => [ofRight], Parsing.JoinKind.Full => [], _ => [ofLeft, ofRight] };
            columns.Add(new FromColumn(null, merged.Value) { Left = ofLeft, Right = ofRight, Same = Array.Find(givers, side => side.Value!.Type == merged.Value.Type) });
        }

        FromColumn[] used = [.. columns.SelectMany(column => new[] { column.Left!, column.Right! })];
        columns.AddRange(left.Columns.Except(used).Where(column => !column.IsHidden).Select(column => new FromColumn(null, column.Value) { Left = column }));
        columns.AddRange(right.Columns.Except(used).Where(column => !column.IsHidden).Select(column => new FromColumn(null, column.Value) { Right = column }));
        foreach ((FromColumn column, Identifier alias) in columns.Where(column => column.Value is not null).Zip(join.ColumnAliases))
        {
            column.Alias = alias.Name;
        }

        return new FromItem(join, join.Alias, columns) { Alias = join.Alias, Sides = (left, right), Using = [.. notes.Merged[join].Select(merged => merged.Column.Name)] };

        static FromColumn Side(FromItem side, BoundExpression value) => side.Columns.FirstOrDefault(column => value.Equals(column.Value)) ?? throw Unprintable();
    }

    /// <param name="Ordinals">Of the relation's columns that the query has in its range, in that order; null for all.</param>
    private sealed record Read(Relation Relation, bool IsOnly = false, int[]? Ordinals = null);
}
