namespace Picodata.Sql.SystemViews;

/// <summary>Identifies a row of <c>pg_stat_statements</c>.</summary>
/// <param name="Statement">A <see cref="Parsing.StatementName.Id"/>.</param>
public readonly record struct StatementKey(uint User, uint Database, long Statement);

/// <summary>The sums over some successful runs of a statement. Times are milliseconds.</summary>
/// <param name="Squares">The sum of the squared differences between each time and the mean.</param>
public readonly record struct StatementRuns(long Calls, long Rows, double Total, double Least, double Most, double Squares)
{
    public double Mean => Total / Calls;

    public double Deviation => Math.Sqrt(Squares / Calls);

    public static StatementRuns One(TimeSpan time, long rows) =>
        new(1, rows, time.TotalMilliseconds, time.TotalMilliseconds, time.TotalMilliseconds, 0);

    public StatementRuns Plus(in StatementRuns other) => Calls == 0 ? other : new(
        Calls + other.Calls, Rows + other.Rows, Total + other.Total, Math.Min(Least, other.Least), Math.Max(Most, other.Most),
        Squares + other.Squares + ((Mean - other.Mean) * (Mean - other.Mean) * Calls * other.Calls / (Calls + other.Calls)));
}

/// <summary>A row of <c>pg_stat_statements</c>, or one instance's share of it.</summary>
public sealed record StatementTotal(StatementKey Key, string Text, StatementRuns Runs);
