using Picodata.Core;
using Picodata.Sql.Parsing;

namespace Picodata.Sql;

/// <summary>
/// Binds what is computed and checked for each written row: generated columns, CHECK constraints and check options of views.
/// </summary>
internal static class RowChecks
{
    public static BoundCheck[] Bind(BindingContext context, WrittenRelation written)
    {
        BindingContext stored = context.InStoredText();
        (TableDef table, BoundRange range) = (written.Source.Table, written.Source.Range);
        return table.IsRouted
            ? [.. table.Partition!.Leaves.SelectMany(leaf => OfLeaf(stored, leaf)), .. ViewChecks(written)]
            : [.. OfTable(stored, table, range), .. ViewChecks(written)];
    }

    private static BoundCheck[] OfTable(BindingContext stored, TableDef table, BoundRange range)
    {
        ColumnDef? filled = stored.Options.FilledColumn;
        IEnumerable<BoundCheck> constraints = table.Checks
            .Where(c => filled is null || (!c.IsNotValid && ColumnNames.In(SqlParser.ParseExpression(c.Text)).Contains(filled.Name)))
            .Select(c => new BoundCheck(c.Name, BindCheck(stored, c, Ranges.OwnNames(table, range))));
        BoundCheck[] generated = filled switch
        {
            null => StoredExpressionBinder.BindGenerated(stored, table, range),
            { GeneratedText: null } => [],
            var column =>
            [
                new BoundCheck(column.Name, StoredExpressionBinder.BindGeneratedColumn(stored, table, range, column))
                {
                    Kind = CheckKind.Generated,
                },
            ],
        };
        return [.. generated, .. constraints];
    }

    /// <summary>Binds what one leaf of a routed table computes and checks, over the columns of its store.</summary>
    private static IEnumerable<BoundCheck> OfLeaf(BindingContext stored, Partition leaf)
    {
        TableDef store = leaf.Store;

        // A table that got its primary key later still numbers its rows.
        ColumnDef? key = store.Columns.FirstOrDefault(ColumnDefaults.NumbersRows);
        if (key is null && store.Checks.Count + store.ComputedIndexes.Length == 0 && store.Columns.All(one => one.GeneratedText is null))
        {
            return [];
        }

        BoundRange range = Binder.TableSource(store).Range;
        BoundCheck[] rowId = key is null ? [] : [new BoundCheck(key.Name, ColumnDefaults.Bind(stored, key)) { Kind = CheckKind.RowId }];
        return rowId.Concat(OfTable(stored, store, range)).Select(check => check with { Store = range });
    }

    private static BoundExpression BindCheck(BindingContext context, CheckDef check, BoundRange range) =>
        StoredExpressionBinder.BindTableExpression(context, SqlParser.ParseExpression(check.Text), range, SqlType.Bool);

    /// <summary>
    /// Returns the conditions of views that have a check option or lie below a cascaded one. Every write through a view gets a check of
    /// this kind, so that its errors show no columns that the view omits.
    /// </summary>
    private static IEnumerable<BoundCheck> ViewChecks(WrittenRelation written) => written.Filters
        .Where(
            filter =>
                filter.View.Options.CheckOption is not null
                    || written.Views.TakeWhile(view => view != filter.View).Any(view => view.Options.CheckOption == "cascaded"))
        .Select(filter => new BoundCheck(filter.View.Name, filter.Condition) { Kind = CheckKind.View })
        .Concat(written.Views.Take(1).Select(view => new BoundCheck(view.Name, BoundConstant.True) { Kind = CheckKind.View }));
}
