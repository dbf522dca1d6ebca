using Picodata.Core;
using Picodata.Sql.Execution;
using Picodata.Sql.Parsing;
using Picodata.Sql.Plans;
using Picodata.Storage;

namespace Picodata.Sql.Commands;

/// <summary>
/// Reads, copies and deletes the rows of partitions for a statement that changes definitions. No trigger fires, and no policy or foreign
/// key is asked. The rows of a spread table stay at their replicasets where that is possible.
/// </summary>
internal static class PartitionContent
{
    private static readonly LiteralExpr One = new(Datum.Int(1), SqlType.Int8);

    /// <summary>Makes a condition over the range of a table; null for all rows.</summary>
    public delegate BoundExpression? Restriction(BoundRange range);

    /// <summary>Selects the rows within a partition's bounds, among those of any table of its tree.</summary>
    public static Restriction Within(Partition partition, Partition holder) =>
        range => partition.Router.Condition(partition, holder.AsRoot(range));

    /// <summary>True when a table's own space has a row that passes a restriction and a kept condition.</summary>
    public static bool HasRow(DdlContext context, TableDef table, Restriction? restriction, Expr? condition = null)
    {
        // A count runs in batches. Its usual answer is zero, for which all rows are read anyway.
        var source = new Source(table, restriction);
        Query query = Select([new SelectItem(SqlParser.ParseExpression("pg_catalog.count(*)"), null)], [source.From], condition);
        var work = new Work(context, new QueryStatement(query), CodeOwner.Of(table), source);
        return work.Read(work.OpenRows()).First()[0].AsInt > 0;
    }

    /// <summary>The values of some columns in those rows of a partition that are still in the root's space.</summary>
    /// <param name="spread">The open views of the root.</param>
    public static IEnumerable<Datum[]> ValuesInRoot(
        DdlContext context, Partition partition, IEnumerable<string> columns, SpreadRows? spread)
    {
        var source = new Source(partition.Root.Table, Within(partition, partition.Root));
        var query = new QueryStatement(Select(Items(columns), [source.From], null));
        return new Work(context, query, CodeOwner.Of(partition.Table), source).Read(spread);
    }

    /// <summary>The values of a key by which a row refers to one of the partition; null when none does.</summary>
    public static Datum[]? FindReference(DdlContext context, Partition partition, ForeignKey key)
    {
        var link = new KeyLink(context.Catalog, key);
        (var child, var parent) = (new Source(link.Child, null), new Source(partition.Reached, null));
        Expr[] own = [.. key.Columns.Select(ordinal => new ColumnExpr(["c", link.Child.Columns[ordinal].Name]))];
        Expr[] referred = [.. key.ParentColumns.Select(ordinal => new ColumnExpr(["p", link.Parent.Columns[ordinal].Name]))];
        Query query = Select(
            [.. own.Select(column => new SelectItem(column, null))],
            [child.From with { Alias = "c" }, parent.From with { Alias = "p" }],
            new AndExpr([.. own.Zip(referred, (left, right) => new BinaryExpr("=", left, right))]));
        var work = new Work(context, new QueryStatement(query with { Limit = One }), CodeOwner.Of(link.Child), child, parent);
        return work.Read(work.OpenRows()).FirstOrDefault();
    }

    /// <summary>Inserts rows of one table's space into that of another with the same visible columns, and reloads the catalog.</summary>
    public static void Copy(DdlContext context, TableDef from, Restriction? restriction, TableDef to)
    {
        (var source, var target) = (new Source(from, restriction), new Source(to, null));
        string[] columns = [.. to.Columns.Where(column => column is { IsHidden: false, GeneratedText: null }).Select(one => one.Name)];
        var insert = new InsertStatement(
            target.Name, null, [.. columns.Select(column => new Identifier(column, 0))], Select(Items(columns), [source.From], null))
        {
            OverridingSystem = true,
        };
        new Work(context, insert, CodeOwner.Of(to), source, target).Write();
    }

    /// <summary>Deletes those rows of a partition that are still in the root's space, and reloads the catalog.</summary>
    public static void DeleteInRoot(DdlContext context, Partition partition)
    {
        var source = new Source(partition.Root.Table, Within(partition, partition.Root));
        new Work(context, new DeleteStatement(source.Name, null, [], null), CodeOwner.Of(source.Table), source).Write();
    }

    private static SelectItem[] Items(IEnumerable<string> columns) =>
        [.. columns.Select(column => new SelectItem(new ColumnExpr([column]), null))];

    private static Query Select(SelectItem[] items, TableSource[] sources, Expr? where) =>
        new(null, new SelectBody(items, sources, where), [], null, null, []);

    /// <param name="Table">One of the catalog for the rows in its own space, or a routed one.</param>
    private sealed record Source(TableDef Table, Restriction? Restriction)
    {
        public ObjectName Name { get; } = new([Table.Schema, Table.Name]);

        public NamedSource From => new(Name);
    }

    /// <summary>One statement over some locked tables.</summary>
    private sealed class Work
    {
        private readonly DdlContext context;
        private readonly CodeOwner owner;
        private readonly TableDef[] holders;
        private readonly BoundStatement bound;
        private readonly bool callsRoutines;

        public Work(DdlContext context, Statement statement, CodeOwner owner, params Source[] sources)
        {
            (this.context, this.owner, holders) = (context, owner, [.. sources.SelectMany(source => source.Table.Holders)]);
            Array.ForEach(holders, holder => context.Writer.LockTable(holder.SpaceId, TableLockMode.Exclusive));
            (ObjectName, TableDef)[] given = [.. sources.Select(source => (source.Name, Given(source.Table)))];
            Binder binder = context.BinderOfTexts(new BindOptions { GivenTables = given });
            bound = binder.Bind(statement);
            callsRoutines = binder.Uses.Called.Count > 0;
            foreach ((Source source, (_, TableDef table)) in sources.Zip(given).Where(pair => pair.First.Restriction is not null))
            {
                var read = (BoundTableSource)bound.Accesses.First(access => access.Relation == table).Source!;
                read.Policy = source.Restriction!(read.Range);
            }
        }

        /// <summary>Brings the rows to the home where the other replicasets could not run the plan.</summary>
        public SpreadRows? OpenRows()
        {
            if (callsRoutines)
            {
                Array.ForEach(holders, holder => RowsInPlace.RequireWrites(context, holder));
            }

            return RowsInPlace.Open(context, holders);
        }

        public IEnumerable<Datum[]> Read(SpreadRows? spread)
        {
            ExecutablePlan plan = Plan(spread);
            using var execution = new DdlExecution(context, owner, spread);
            using RowSource rows = plan.Execute(execution.Context).Rows!;
            while (rows.MoveNext())
            {
                yield return rows.Current.ToArray();
            }
        }

        public void Write()
        {
            // Other replicasets would check new rows by the committed definition.
            if (bound is BoundInsert && RowsInPlace.IsAltered(context, holders[^1]))
            {
                context.NeedRows(holders[^1]);
            }

            SpreadRows? spread = OpenRows();
            using (var execution = new DdlExecution(context, owner, spread))
            {
                if (Plan(spread).Execute(execution.Context).Wait is { } wait)
                {
                    throw new LockWaitException(wait);
                }
            }

            context.Reload();
        }

        private static TableDef Given(TableDef table) => table.Partition is not null ? table : ReachedTables.Unchecked(table);

        private ExecutablePlan Plan(SpreadRows? spread)
        {
            // Other replicasets lack the indexes that this transaction has made.
            PlanNode plan = new Planner(context.Transaction.EstimateRows, spread is null ? null : context.Spread).Plan(bound);
            return ExecutablePlan.Compile(
                spread is null || callsRoutines ? plan : context.Spread!.Distribute(plan, bound, context.Catalog));
        }
    }
}
