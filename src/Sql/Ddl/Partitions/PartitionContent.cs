using Picodata.Core;
using Picodata.Sql.Execution;
using Picodata.Sql.Parsing;
using Picodata.Storage;
using ExecutionContext = Picodata.Sql.Execution.ExecutionContext;

namespace Picodata.Sql;

/// <summary>
/// Reads, moves and deletes the rows of partitions for a statement that changes definitions. No trigger fires, and no policy or foreign key is asked.
/// A table is one of the catalog, for the rows in its own space, or <see cref="Partition.Reached"/>.
/// </summary>
internal static class PartitionContent
{
    private static readonly LiteralExpr One = new(Datum.Int(1), SqlType.Int8);

    /// <summary>True when the table has a row, or one for which a kept condition is true.</summary>
    public static bool HasRow(DdlContext context, TableDef table, Expr? condition = null)
    {
        ObjectName name = NameOf(table);
        return Query(context, Select([new SelectItem(One, null)], [new NamedSource(name)], condition) with { Limit = One }, (name, table)).Any();
    }

    /// <summary>The values of some columns in all rows.</summary>
    public static IEnumerable<Datum[]> Values(DdlContext context, TableDef table, IEnumerable<int> ordinals)
    {
        ObjectName name = NameOf(table);
        return Query(context, Select([.. ordinals.Select(ordinal => new SelectItem(new ColumnExpr([table.Columns[ordinal].Name]), null))], [new NamedSource(name)], null), (name, table));
    }

    /// <summary>The values of a key by which a row refers to one of the partition; null when none does.</summary>
    public static Datum[]? FindReference(DdlContext context, Partition partition, ForeignKey key)
    {
        var link = new KeyLink(context.Catalog, key);
        (ObjectName child, ObjectName parent) = (NameOf(link.Child), NameOf(partition.Table));
        Expr[] own = [.. link.Key.Columns.Select(ordinal => new ColumnExpr(["c", link.Child.Columns[ordinal].Name]))];
        Expr[] referred = [.. key.ParentColumns.Select(ordinal => new ColumnExpr(["p", link.Parent.Columns[ordinal].Name]))];
        Query query = Select(
            [.. own.Select(column => new SelectItem(column, null))],
            [new NamedSource(child) { Alias = "c" }, new NamedSource(parent) { Alias = "p" }],
            new AndExpr([.. own.Zip(referred, (left, right) => new BinaryExpr("=", left, right))]));
        return Query(context, query with { Limit = One }, (child, link.Child), (parent, partition.Reached)).FirstOrDefault();
    }

    /// <summary>Inserts all rows of one table into another that has the same visible columns, and loads the catalog anew.</summary>
    public static void Copy(DdlContext context, TableDef from, TableDef to)
    {
        (ObjectName source, ObjectName target) = (NameOf(from), NameOf(to));
        string[] columns = [.. to.Columns.Where(column => column is { IsHidden: false, GeneratedText: null }).Select(column => column.Name)];
        Query rows = Select([.. columns.Select(column => new SelectItem(new ColumnExpr([column]), null))], [new NamedSource(source)], null);
        Write(context, new InsertStatement(target, null, [.. columns.Select(column => new Identifier(column, 0))], rows) { OverridingSystem = true }, (source, from), (target, to));
    }

    /// <summary>Deletes the rows of a partition, and loads the catalog anew.</summary>
    public static void Delete(DdlContext context, Partition partition)
    {
        ObjectName name = NameOf(partition.Table);
        Write(context, new DeleteStatement(name, null, [], null), (name, partition.Reached));
    }

    private static ObjectName NameOf(TableDef table) => new([table.Schema, table.Name]);

    private static Query Select(SelectItem[] items, TableSource[] sources, Expr? where) => new(null, new SelectBody(items, sources, where), [], null, null, []);

    private static IEnumerable<Datum[]> Query(DdlContext context, Query query, params (ObjectName Name, TableDef Table)[] tables)
    {
        (ExecutionContext execution, StatementOutcome outcome) = Execute(context, new QueryStatement(query), tables);
        try
        {
            using RowSource rows = outcome.Rows!;
            while (rows.MoveNext())
            {
                yield return rows.Current.ToArray();
            }
        }
        finally
        {
            execution.End();
        }
    }

    private static void Write(DdlContext context, Statement statement, params (ObjectName Name, TableDef Table)[] tables)
    {
        (ExecutionContext execution, StatementOutcome outcome) = Execute(context, statement, tables);
        execution.End();
        if (outcome.Wait is not null)
        {
            throw new LockWaitException(outcome.Wait);
        }

        context.Reload();
    }

    private static (ExecutionContext Execution, StatementOutcome Outcome) Execute(DdlContext context, Statement statement, (ObjectName Name, TableDef Table)[] tables)
    {
        foreach ((_, TableDef table) in tables)
        {
            context.Writer.LockTable(table.SpaceId, TableLockMode.Exclusive);
            context.ReadRows(table);
        }

        Binder binder = context.BinderOfTexts();
        binder.GivenTables = [.. tables.Select(given => (given.Name, ReachedTables.Bare(given.Table)))];
        ExecutablePlan plan = ExecutablePlan.Compile(new Planner(context.Transaction.EstimateRows).Plan(binder.Bind(statement)));
        var execution = new ExecutionContext(context.Transaction, context.Evaluation, new StatementMemory(0));
        return (execution, plan.Execute(execution));
    }
}
