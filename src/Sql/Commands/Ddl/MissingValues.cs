using Picodata.Core;
using Picodata.Sql.Execution;
using Picodata.Sql.Parsing;
using Picodata.Sql.Plans;
using Picodata.Sql.Types;
using Picodata.Storage;
using Picodata.Storage.Files;

namespace Picodata.Sql.Commands;

/// <summary>Decides when a new column's default becomes a <see cref="MissingValue"/>, and stores such a value in the rows.</summary>
internal static class MissingValues
{
    /// <summary>A longer value could make rows too long for their next update.</summary>
    private const int MostBytes = 8 << 10;

    /// <summary>Computes the default of a new column once. Returns false if each row must compute or store it.</summary>
    /// <param name="missing">Null for the value NULL.</param>
    public static bool TryCompute(DdlContext context, TableDef table, ColumnDef column, out MissingValue? missing)
    {
        missing = null;
        if (column is not { DefaultText: { } text, Domain: null } || !HasOnlyShorterRows(context, table, column)
            || !context.MembersKnow(ClusterFeature.MissingValues))
        {
            return false;
        }

        BoundExpression bound = context.BinderOfTexts().BindConstantExpression(
            SqlParser.ParseExpression(text), column.Type, column.TypeModifier, column.Name);
        if (Conditions.IsVolatile(bound))
        {
            return false;
        }

        Datum value = Evaluate(context, bound);
        var stored = new MsgPackWriter();
        TableCodecs.Of(column).Write(value, stored);
        if (stored.Length > MostBytes || (NarrowIntegers.IsNarrow(column.Type) && !NarrowIntegers.Fits(value, column.Type)))
        {
            return false;
        }

        missing = value.IsNull ? null : new MissingValue(stored.WrittenSpan);
        return true;
    }

    /// <summary>Writes a column's missing value into the rows that lack it, and removes it from the definition.</summary>
    public static void Store(DdlContext context, TableDef table, ColumnDef column)
    {
        context.ReadRows(table);
        FieldRewrite.Run(context, table, null, [column.Ordinal], (tuple, output) => output.WriteRaw(column.FieldIn(tuple)));
        context.PutTable(table, table.Name, [.. table.Columns.Select(other => other == column ? column with { Missing = null } : other)]);
    }

    /// <summary>True when the table may have rows, and all end before the column. Tarantool can write extra fields.</summary>
    private static bool HasOnlyShorterRows(DdlContext context, TableDef table, ColumnDef column) =>
        (context.IsSpread(table) || context.Transaction.EstimateRows(table.SpaceId) > 0)
        && column.Ordinal == table.Columns.Count && !table.Columns.Any(other => other.IsForeign)
        && !context.Transaction.MayHaveField(table.SpaceId, column.Ordinal);

    private static Datum Evaluate(DdlContext context, BoundExpression value)
    {
        ExecutablePlan plan = ExecutablePlan.Compile(new ProjectNode(new OneRowNode(), [new PlanOutput("default", value)]));
        using var execution = new DdlExecution(context, DdlExecution.OfStatement(context));
        using RowSource row = plan.Execute(execution.Context).Rows!;
        row.MoveNext();
        return row.Current[0];
    }
}
