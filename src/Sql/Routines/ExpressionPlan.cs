using Picodata.Core;
using Picodata.Sql.Execution;

namespace Picodata.Sql.Routines;

/// <summary>The plan of an expression in a body, with the facts that each evaluation needs.</summary>
internal sealed class ExpressionPlan(CachedPlan plan)
{
    public CachedPlan Plan => plan;

    /// <summary>
    /// The type of an expression without tables; null for any other query. Such a plan stays valid as long as its catalog does.
    /// </summary>
    public SqlType? ValueType { get; } =
        plan is { Plan.Program.Value: not null, Bound.Accesses.Count: 0, Reader: null, Columns: [var only] } ? only.Type : null;

    /// <summary>False for an expression that can be evaluated without suspending the calling statement.</summary>
    public bool NeedsSession { get; } = SessionNeeds.OfPlan(plan.Plan.Root);
}
