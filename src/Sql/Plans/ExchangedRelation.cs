using Picodata.Core;

namespace Picodata.Sql.Plans;

/// <summary>A column that places send to each other.</summary>
/// <param name="Name">In the text of the fragment that reads it.</param>
public readonly record struct ExchangedColumn(string Name, SqlType Type);

/// <summary>A key of the order in which each place sends its rows. NULL is the lowest value.</summary>
/// <param name="Column">From 0.</param>
public readonly record struct ExchangeOrder(int Column, bool IsDescending);

/// <summary>The rows that a place receives of one exchange. To the text of a fragment they are a relation: <c>"brought"."x0"</c>.</summary>
/// <param name="Number">Its place among the exchanges of the plan's part, from 0.</param>
/// <param name="Rows">How many the place receives. An estimate before they are sent.</param>
public sealed record ExchangedRelation(int Number, IReadOnlyList<ExchangedColumn> Columns, long Rows)
{
    /// <summary>The rows of the senders are merged by these keys. Empty when any order will do.</summary>
    public IReadOnlyList<ExchangeOrder> Order { get; init; } = [];

    /// <summary>As EXPLAIN shows it.</summary>
    public string Name => $"{BroughtRows.Schema}.x{Number}";

    /// <summary>What a fragment's plan depends on. The plan is made anew when the rows double.</summary>
    internal string PlanKey => $"{Number}:{PlannedRows}:{string.Join(',', Columns.Select(column => $"{column.Name} {column.Type.Oid}"))}";

    private long PlannedRows => (long)System.Numerics.BitOperations.RoundUpToPowerOf2((ulong)Math.Max(1, Rows));

    /// <summary>True when SQL text of a fragment names such a relation.</summary>
    internal static bool IsNamedIn(string sql) => sql.Contains($"\"{BroughtRows.Schema}\".\"x", StringComparison.Ordinal);

    internal VirtualTableDef Define()
    {
        int number = Number;
        return new VirtualTableDef
        {
            Oid = 0,
            Schema = BroughtRows.Schema,
            Name = $"x{number}",
            Columns = [.. Columns.Select(column => new ColumnDef(column.Name, column.Type))],
            EstimatedRows = PlannedRows,
            Rows = context => context.Exchanged!.Rows(number, context.Cancel),
        };
    }
}
