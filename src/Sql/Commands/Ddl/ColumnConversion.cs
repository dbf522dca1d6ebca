using Picodata.Core;
using Picodata.Sql.Execution;
using Picodata.Sql.Functions;
using Picodata.Sql.Parsing;
using Picodata.Sql.Plans;
using Picodata.Sql.Types;
using Picodata.Storage;

namespace Picodata.Sql.Commands;

/// <summary>
/// Converts one column of all rows for ALTER COLUMN TYPE. The caller drops the column's indexes first, and sets the new type afterwards.
/// </summary>
/// <param name="modifier">Of the new type; -1 for none.</param>
internal sealed class ColumnConversion(DdlContext context, TableDef table, ColumnDef column, SqlType type, int modifier)
{
    private readonly ColumnCodec codec = ColumnCodec.For(type);

    /// <summary>
    /// True when both types are stored alike. Only then can other replicasets hold the new values under the old definition, by which a
    /// replica may still read them.
    /// </summary>
    private bool KeepsForm => column.FieldType == ColumnCodec.FormatType(type)
        && (NarrowIntegers.Wide(column.Type) == type || (column.Type.IsString && type.IsString) || (IsJson(column.Type) && IsJson(type))
            || (column.Type.Kind, type.Kind) is (DatumKind.Double, DatumKind.Double)
                or (DatumKind.Date or DatumKind.Timestamp, DatumKind.Date or DatumKind.Timestamp));

    /// <param name="conversion">The expression of USING; null for the cast.</param>
    public void Run(Expr? conversion)
    {
        TypeName written = ColumnTypes.Written(type, type == SqlType.Interval ? modifier : -1);
        var value = new CastExpr(conversion ?? new ColumnExpr([column.Name]), written);
        IEnumerable<Expr> keys = table.PrimaryIndex!.Parts.Select(part => new ColumnExpr([table.Columns[part.Ordinal].Name]));
        var body = new SelectBody(
            [.. keys.Prepend(value).Select(item => new SelectItem(item, null))], [new NamedSource(new([table.Schema, table.Name]))], null);
        Binder binder = context.Binder(TableRewrite.Rewriting);
        var query = (BoundQuery)TableRewrite.Bind(binder, table, new QueryStatement(new Query(null, body, [], null, null, [])));
        PlanNode plan = new Planner(context.Transaction.EstimateRows).Plan(query);
        BoundExpression bound = query.Body.Targets[0].Expression;
        if (plan is TableScanNode or ProjectNode { Input: TableScanNode }
            && binder.Uses.Called.Count == 0 && !Conditions.HasSubquery(bound))
        {
            ConvertEachRow(bound);
        }
        else
        {
            ConvertByQuery(ExecutablePlan.Compile(plan));
        }

        FieldRewrite.Count(context, table, [column.Ordinal]);
    }

    private static bool IsJson(SqlType one) => one == SqlType.Json || one == SqlType.Jsonb;

    /// <summary>For a value that depends on its own row alone.</summary>
    private void ConvertEachRow(BoundExpression value)
    {
        if (!KeepsForm)
        {
            context.ReadRows(table);
            AcceptAnyValue();
        }

        var read = new List<int>();
        ExecutablePlan compiled = ExecutablePlan.OverRow(value, read);
        (RowDecoder decoder, var row) = (RowDecoder.InPlace(table, read), new Datum[table.Columns.Count]);
        SpreadRows? spread = RowsInPlace.Open(context, table);
        using var execution = new DdlExecution(context, DdlExecution.OfStatement(context));
        FieldRewrite.Run(context, table, spread, [column.Ordinal], (tuple, output) =>
        {
            decoder.Decode(tuple, row);
            execution.Context.Parameters = row;
            codec.Write(Fit(compiled.Compute(execution.Context)), output);
        });
    }

    /// <summary>Computes all values before it writes any, because they may depend on other rows of the table.</summary>
    private void ConvertByQuery(ExecutablePlan plan)
    {
        context.ReadRows(table);
        ColumnCodec[] keyCodecs = [.. table.PrimaryIndex!.Parts.Select(part => TableCodecs.Of(table.Columns[part.Ordinal]))];
        (var rows, var writer) = (new List<(byte[] Key, byte[] Row)>(), new TupleWriter());
        using (var execution = new DdlExecution(context, DdlExecution.OfStatement(context)))
        using (RowSource source = plan.Execute(execution.Context).Rows!)
        {
            while (source.MoveNext())
            {
                byte[] key = writer.WriteRow(keyCodecs, source.Current[1..]).ToArray();
                if (context.Transaction.TryGet(table.SpaceId, 0, key, out ReadOnlySpan<byte> tuple))
                {
                    rows.Add((key, FieldRewrite.WithField(table, tuple, column.Ordinal, codec, Fit(source.Current[0]))));
                }
            }
        }

        AcceptAnyValue();
        foreach ((byte[] key, byte[] row) in rows)
        {
            context.Evaluation.ThrowIfCancelled();
            SystemWriter.Check(context.Transaction.Update(table.SpaceId, key, row));
        }
    }

    /// <summary>Makes the field's type <c>any</c>, so that every state that the log passes through fits its format.</summary>
    private void AcceptAnyValue()
    {
        context.PutTable(table, table.Name, [.. table.Columns.Select(one => one == column ? one with { FieldType = FieldType.Any } : one)]);
        context.Reload();
    }

    private Datum Fit(Datum value)
    {
        Datum fitted = CastTable.ApplyModifier(type, modifier, value, isExplicit: false);
        MemberVersions.RequireForm(context.Transaction, codec, fitted);
        return !fitted.IsNull || column.IsNullable ? fitted : throw AlterTable.HasNulls(table, column.Name);
    }
}
