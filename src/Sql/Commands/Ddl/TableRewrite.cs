using Picodata.Core;
using Picodata.Sql.Execution;
using Picodata.Sql.Parsing;
using Picodata.Sql.Plans;

namespace Picodata.Sql.Commands;

/// <summary>Changes or checks all rows of a table for ALTER TABLE, in the statement that runs.</summary>
internal static class TableRewrite
{
    public static readonly BindOptions Rewriting = new() { RewritesRows = true };

    /// <summary>Gives a column its default or generated value in all rows. No trigger fires, and no other column is computed.</summary>
    public static void Fill(DdlContext context, TableDef table, int ordinal, CodeOwner owner)
    {
        UpgradeTexts.CheckEarly(context, table);
        var name = new ObjectName([table.Schema, table.Name]);
        var assignment = new Assignment([new Identifier(table.Columns[ordinal].Name, 0)], new DefaultExpr(), false);
        BindOptions options = Rewriting with { GivenTables = [(name, ReachedTables.Bare(table))], FilledColumn = table.Columns[ordinal] };
        Binder binder = context.Binder(options);
        ExecutablePlan plan = Plan(context, binder, table, new UpdateStatement(name, null, [assignment], [], null));
        RowsInPlace.RequireValues(context, table, [ordinal]);
        SpreadRows? spread = RowsInPlace.OpenToRead(context, table, binder.Uses.Called.Count > 0);
        using var execution = new DdlExecution(context, owner, spread);

        // A function that changes a row before its turn gets 27000, as in an UPDATE.
        execution.Context.WatchedSpaces = [table.SpaceId];
        context.EncloseCalls(execution.Context);
        Task? wait = plan.Execute(execution.Context).Wait;
        execution.Context.WatchedSpaces = null;
        if (wait is not null)
        {
            throw new LockWaitException(wait);
        }
    }

    /// <summary>Refuses with 23514 when a row breaks the condition.</summary>
    /// <param name="condition">Of a text as the catalog keeps it.</param>
    /// <param name="readsRows">False to check only that it is a condition over the table.</param>
    public static void CheckRows(DdlContext context, TableDef table, string constraint, Expr condition, CodeOwner owner, bool readsRows = true)
    {
        void BindCondition(BindOptions? options) =>
            context.BinderOfTexts(options).BindTableExpression(condition, Binder.TableSource(table).Range, SqlType.Bool);

        BindCondition(null);
        UpgradeTexts.CheckEarly(context, table, $"constraint {constraint}", BindCondition);
        var source = new NamedSource(new ObjectName([table.Schema, table.Name]));
        var body = new SelectBody([new SelectItem(new LiteralExpr(Datum.Int(1), SqlType.Int8), null)], [source], new NotExpr(condition));
        var query = new QueryStatement(new Query(null, body, [], new LiteralExpr(Datum.Int(readsRows ? 1 : 0), SqlType.Int8), null, []));
        Binder binder = context.BinderOfTexts(
            context.IsSpread(table) ? Rewriting with { GivenTables = [(source.Name, ReachedTables.ByPrimaryKey(table))] } : Rewriting);
        BoundStatement bound = Bind(binder, table, query);
        PlanNode plan = new Planner(context.Transaction.EstimateRows).Plan(bound);
        bool callsRoutines = binder.Uses.Called.Count > 0;
        SpreadRows? spread = readsRows ? RowsInPlace.OpenToRead(context, table, callsRoutines) : null;

        // Only the home runs a function with the rights of the constraint's owner.
        plan = spread is null || callsRoutines ? plan : context.Spread!.Distribute(plan, bound, context.Catalog);
        using var execution = new DdlExecution(context, owner, spread);
        using RowSource? rows = ExecutablePlan.Compile(plan).Execute(execution.Context).Rows;
        if (rows?.MoveNext() == true)
        {
            throw Violated(table, constraint);
        }
    }

    /// <summary>23514 for a new constraint.</summary>
    public static DbException Violated(TableDef table, string constraint) => new(SqlStates.CheckViolation, $"check constraint \"{constraint}\" of relation \"{table.Name}\" is violated by some row")
    {
        SchemaName = table.Schema, TableName = table.Name, ConstraintName = constraint,
    };

    private static ExecutablePlan Plan(DdlContext context, Binder binder, TableDef table, Statement statement) =>
        ExecutablePlan.Compile(new Planner(context.Transaction.EstimateRows).Plan(Bind(binder, table, statement)));

    /// <summary>Nobody asks here for rights on other tables, or for their policies: so none is read.</summary>
    public static BoundStatement Bind(Binder binder, TableDef table, Statement statement)
    {
        BoundStatement bound = binder.Bind(statement);
        if (bound.Accesses.Count > 1 || bound.Accesses.Any(access => access.Relation.Oid != table.Oid))
        {
            throw new DbException(SqlStates.FeatureNotSupported, $"cannot use subquery while table \"{table.Name}\" is being altered", hint: "alter the table first, then change its rows with UPDATE");
        }

        return bound;
    }
}
