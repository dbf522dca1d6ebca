using Picodata.Core;
using Picodata.Sql.Execution;
using Picodata.Sql.Functions;
using Picodata.Sql.Parsing;
using Picodata.Sql.Plans;
using Picodata.Sql.Types;
using Picodata.Storage;

namespace Picodata.Sql.Commands;

/// <summary>Changes or checks all rows of a table for ALTER TABLE, in the statement that runs.</summary>
internal static class TableRewrite
{
    private static readonly BindOptions Rewriting = new() { RewritesRows = true };

    /// <summary>Gives a column its default or generated value in all rows. No trigger fires, and no other column is computed.</summary>
    public static void Fill(DdlContext context, TableDef table, int ordinal, CodeOwner owner)
    {
        var name = new ObjectName([table.Schema, table.Name]);
        var assignment = new Assignment([new Identifier(table.Columns[ordinal].Name, 0)], new DefaultExpr(), false);
        BindOptions options = Rewriting with { GivenTables = [(name, ReachedTables.Bare(table))], FilledColumn = table.Columns[ordinal] };
        Binder binder = context.Binder(options);
        ExecutablePlan plan = Plan(context, binder, table, new UpdateStatement(name, null, [assignment], [], null));
        SpreadRows? spread = RowsInPlace.OpenToWrite(context, table, [ordinal], binder.Uses.Called.Count > 0);
        using var execution = new DdlExecution(context, owner, spread);
        if (plan.Execute(execution.Context).Wait is { } wait)
        {
            throw new LockWaitException(wait);
        }
    }

    /// <summary>Refuses with 23514 when a row breaks the condition.</summary>
    /// <param name="condition">Of a text as the catalog keeps it.</param>
    /// <param name="readsRows">False to check only that it is a condition over the table.</param>
    public static void CheckRows(DdlContext context, TableDef table, string constraint, Expr condition, CodeOwner owner, bool readsRows = true)
    {
        context.BinderOfTexts().BindTableExpression(condition, Binder.TableSource(table).Range, SqlType.Bool);
        var source = new NamedSource(new ObjectName([table.Schema, table.Name]));
        var body = new SelectBody([new SelectItem(new LiteralExpr(Datum.Int(1), SqlType.Int8), null)], [source], new NotExpr(condition));
        var query = new QueryStatement(new Query(null, body, [], new LiteralExpr(Datum.Int(readsRows ? 1 : 0), SqlType.Int8), null, []));
        Binder binder = context.BinderOfTexts(
            context.IsSpread(table) ? Rewriting with { GivenTables = [(source.Name, ReachedTables.ByPrimaryKey(table))] } : Rewriting);
        BoundStatement bound = Bind(binder, table, query);
        PlanNode plan = new Planner(context.Transaction.EstimateRows).Plan(bound);
        SpreadRows? spread = readsRows ? RowsInPlace.OpenToRead(context, table, binder.Uses.Called.Count > 0) : null;
        plan = spread is null ? plan : context.Spread!.Distribute(plan, bound, context.Catalog, table);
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
    private static BoundStatement Bind(Binder binder, TableDef table, Statement statement)
    {
        BoundStatement bound = binder.Bind(statement);
        if (bound.Accesses.Count > 1 || bound.Accesses.Any(access => access.Relation.Oid != table.Oid))
        {
            throw new DbException(SqlStates.FeatureNotSupported, $"cannot use subquery while table \"{table.Name}\" is being altered", hint: "alter the table first, then change its rows with UPDATE");
        }

        return bound;
    }

    /// <summary>
    /// Converts one field of all rows. While that goes on the field's type is <c>any</c> in the format, so that every state that the log
    /// passes through fits its format; the caller sets the new type afterwards.
    /// </summary>
    /// <param name="modifier">Of the new type; -1 for none.</param>
    public static void ChangeType(DdlContext context, TableDef table, int ordinal, int modifier, SqlType type, Expr? conversion)
    {
        ColumnDef old = table.Columns[ordinal];
        List<(byte[] Key, byte[] Row)> rows = Converted(context, table, ordinal, modifier, type, conversion);
        ColumnDef[] columns = [.. table.Columns];
        columns[ordinal] = old with { FieldType = FieldType.Any };
        context.PutTable(table, table.Name, columns);
        foreach ((byte[] key, byte[] row) in rows)
        {
            context.Evaluation.ThrowIfCancelled();
            SystemWriter.Check(context.Transaction.Update(table.SpaceId, key, row));
        }
    }

    private static List<(byte[] Key, byte[] Row)> Converted(DdlContext context, TableDef table, int ordinal, int modifier, SqlType type, Expr? conversion)
    {
        string column = table.Columns[ordinal].Name;
        Expr value = conversion ?? new ColumnExpr([column]);
        IEnumerable<string> keys = table.PrimaryIndex!.Parts.Select(part => table.Columns[part.Ordinal].Name);
        SelectItem[] items = [new SelectItem(new CastExpr(value, ColumnTypes.Written(type, type == SqlType.Interval ? modifier : -1)), null), .. keys.Select(key => new SelectItem(new ColumnExpr([key]), null))];
        var body = new SelectBody(items, [new NamedSource(new ObjectName([table.Schema, table.Name]))], null);
        ExecutablePlan plan = Plan(context, context.Binder(Rewriting), table, new QueryStatement(new Query(null, body, [], null, null, [])));
        using var execution = new DdlExecution(context, DdlExecution.OfStatement(context));
        ColumnCodec codec = ColumnCodec.For(type);
        ColumnCodec[] keyCodecs = [.. table.PrimaryIndex.Parts.Select(part => TableCodecs.Of(table.Columns[part.Ordinal]))];
        var rows = new List<(byte[], byte[])>();
        var writer = new TupleWriter();
        using RowSource source = plan.Execute(execution.Context).Rows!;
        while (source.MoveNext())
        {
            byte[] key = writer.WriteRow(keyCodecs, source.Current[1..]).ToArray();
            if (!context.Transaction.TryGet(table.SpaceId, 0, key, out ReadOnlySpan<byte> tuple))
            {
                continue;
            }

            Datum fitted = CastTable.ApplyModifier(type, modifier, source.Current[0], isExplicit: false);
            MemberVersions.RequireForm(context.Transaction, codec, fitted);
            rows.Add((key, FieldRewrite.WithField(table, tuple, ordinal, codec, fitted)));
        }

        return rows;
    }
}
