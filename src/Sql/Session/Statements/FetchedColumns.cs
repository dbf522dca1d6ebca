using Picodata.Core;
using Picodata.Sql.Execution;
using Picodata.Sql.Functions;
using Picodata.Sql.Plans;
using ExecutionContext = Picodata.Sql.Execution.ExecutionContext;

namespace Picodata.Sql;

/// <summary>Computes the <see cref="BoundQuery.CursorOutputs"/> of the rows that a cursor passes.</summary>
/// <param name="query">The cursor's plan, which tells whether functions are called.</param>
internal sealed class FetchedColumns(CachedPlan query, IReadOnlyList<BoundExpression> outputs)
{
    private readonly ExecutablePlan plan =
        ExecutablePlan.Compile(new ProjectNode(new OneRowNode(), [.. outputs.Select(output => new PlanOutput("value", output))]));

    /// <summary>Runs as a statement of its own. Throws 53200.</summary>
    /// <param name="keeps">False for MOVE, which needs only the side effects.</param>
    public async ValueTask<IReadOnlyList<Datum[]>> ComputeAsync(
        IEnumerable<Datum[]> stored, bool keeps, StatementRunner runner, SessionTransaction transaction)
    {
        ExecutionContext context = await runner.BeginBesideAsync(query);
        var account = new MemoryAccount(runner.Memory);
        var rows = new List<Datum[]>();
        try
        {
            foreach (Datum[] row in stored)
            {
                RunningStatement.CountStep();
                context.Parameters = row;
                using RowSource computed = plan.Execute(context).Rows!;
                if (computed.MoveNext() && keeps)
                {
                    rows.Add(computed.Current.ToArray());
                    account.Charge(StatementMemory.SizeOf(rows[^1]));
                }
            }

            transaction.EndStatement();
            return rows;
        }
        finally
        {
            account.ReleaseAll();
            context.End();
        }
    }
}
