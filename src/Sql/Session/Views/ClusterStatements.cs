using Picodata.Core;
using Picodata.Sql.Commands;
using Picodata.Sql.Functions;
using Picodata.Sql.SystemViews;
using Picodata.Sql.Types;

namespace Picodata.Sql;

/// <summary>Reads and resets the <see cref="StatementTotals"/> of all instances for one session. It blocks while they are asked.</summary>
internal sealed class ClusterStatements(SqlEngine engine, EvaluationContext evaluation, StatementRights rights, PendingNotices notices)
    : IStatementStatistics
{
    public IEnumerable<StatementTotal> Read() =>
        engine.Options.Counters.Statements.All.Concat(AskOthers(null)).GroupBy(total => total.Key)
            .Select(shares => shares.Aggregate((sum, share) => sum with { Runs = sum.Runs.Plus(share.Runs) }));

    public void Reset(StatementKey pattern)
    {
        rights.Gate.RequireAdmin(AccessCommand.ResetStatistics, "Reset of statistics");
        engine.Options.Counters.Statements.Reset(pattern);
        AskOthers(pattern);
    }

    private IReadOnlyList<StatementTotal> AskOthers(StatementKey? reset)
    {
        if (engine.Options.ClusterFacts?.StatementsOfOthers(reset, evaluation.Cancel) is not var (totals, silent))
        {
            return [];
        }

        if (silent.Count > 0)
        {
            notices.Add(
                NoticeSeverity.Warning, SqlStates.Warning,
                $"the statements of some instances are {(reset is null ? "missing" : "not reset")}: "
                    + $"no answer from {string.Join(", ", silent)}",
                "`picodata status` shows which instances are unavailable");
        }

        return totals;
    }
}
