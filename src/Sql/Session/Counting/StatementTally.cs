using Picodata.Sql.Parsing;
using Picodata.Sql.SystemViews;

namespace Picodata.Sql;

/// <summary>Adds the statements of one session to the <see cref="StatementTotals"/>. Used by one thread at a time.</summary>
/// <param name="holds">Statements count only at <see cref="CountHeld"/>, because their round may still be taken back.</param>
internal sealed class StatementTally(StatementTotals totals, uint user, uint database, bool holds)
{
    private readonly List<(StatementName Name, StatementRuns Runs)>? held = holds ? [] : null;

    public void Count(StatementName name, TimeSpan time, long rows)
    {
        if (held is null)
        {
            Add(name, StatementRuns.One(time, rows));
        }
        else
        {
            held.Add((name, StatementRuns.One(time, rows)));
        }
    }

    public void CountHeld()
    {
        foreach ((StatementName name, StatementRuns runs) in held!)
        {
            Add(name, runs);
        }
    }

    public void Drop() => held?.Clear();

    private void Add(StatementName name, StatementRuns runs) => totals.Add(new StatementKey(user, database, name.Id), name.Text, in runs);
}
