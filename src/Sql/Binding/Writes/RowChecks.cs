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
        ColumnDef? filled = context.Options.FilledColumn;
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
        return [.. generated, .. constraints, .. ChecksOfLeaves(stored, table, range), .. ViewChecks(written)];
    }

    /// <summary>Binds the CHECK constraints that leaf partitions add to the root's. Each applies to the rows of its leaf.</summary>
    private static IEnumerable<BoundCheck> ChecksOfLeaves(BindingContext context, TableDef table, BoundRange range) =>
        from leaf in table.Partition?.Tree ?? []
        where leaf.IsLeaf
        from check in leaf.Table.Checks
        where table.Checks.All(inherited => inherited.Name != check.Name)
        select new BoundCheck(check.Name, leaf.Over(BindCheck(context, check, Binder.TableSource(leaf.Table).Range), range))
        {
            Leaf = leaf,
        };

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
