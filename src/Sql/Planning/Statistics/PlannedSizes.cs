namespace Picodata.Sql;

/// <summary>The rows that a plan's tables had when it was made. Thread-safe.</summary>
internal sealed class PlannedSizes(StatisticsCache statistics, IEnumerable<TableDef> tables)
{
    /// <summary>Any plan is good enough for so few rows.</summary>
    private const long FewRows = 1000;

    private const int Factor = 4;

    private readonly (uint Space, long Rows)[] planned = [.. tables.Select(table => (table.SpaceId, statistics.RowsOf(table.SpaceId)))];

    public IEnumerable<uint> Spaces => planned.Select(table => table.Space);

    /// <summary>True when a table has grown or shrunk so much that another plan may be better.</summary>
    public bool HaveChanged => Array.Exists(planned, table => statistics.RowsOf(table.Space) is var now
        && Math.Max(now, table.Rows) > Math.Max(FewRows, Math.Min(now, table.Rows) * Factor));
}
