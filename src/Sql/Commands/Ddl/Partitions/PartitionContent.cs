using Picodata.Core;
using Picodata.Sql.Execution;
using Picodata.Sql.Parsing;
using Picodata.Storage;

namespace Picodata.Sql.Commands;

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
        ExecutablePlan plan = Plan(context, new QueryStatement(query), tables);
        using var execution = new DdlExecution(context, OwnerOf(tables));
        using RowSource rows = plan.Execute(execution.Context).Rows!;
        while (rows.MoveNext())
        {
            yield return rows.Current.ToArray();
        }
    }

    private static void Write(DdlContext context, Statement statement, params (ObjectName Name, TableDef Table)[] tables)
    {
        ExecutablePlan plan = Plan(context, statement, tables);
        using (var execution = new DdlExecution(context, OwnerOf(tables)))
        {
            if (plan.Execute(execution.Context).Wait is { } wait)
            {
                throw new LockWaitException(wait);
            }
        }

        context.Reload();
    }

    /// <summary>The owner of one of the tables or of a table above them; admin only if he owns them all.</summary>
    private static CodeOwner OwnerOf((ObjectName Name, TableDef Table)[] tables) => CodeOwner.Of(tables
        .SelectMany(given => given.Table.Partition?.Upwards.Select(partition => partition.Table) ?? [given.Table])
        .OrderBy(table => table.Owner == UserCatalog.Admin).First());

    private static ExecutablePlan Plan(DdlContext context, Statement statement, (ObjectName Name, TableDef Table)[] tables)
    {
        foreach ((_, TableDef table) in tables)
        {
            context.Writer.LockTable(table.SpaceId, TableLockMode.Exclusive);
            context.ReadRows(table);
        }

        Binder binder = context.BinderOfTexts(
            new BindOptions { GivenTables = [.. tables.Select(given => (given.Name, ReachedTables.Bare(given.Table)))] });
        return ExecutablePlan.Compile(new Planner(context.Transaction.EstimateRows).Plan(binder.Bind(statement)));
    }
}
