using Picodata.Core;
using Picodata.Sql.Execution;
using Picodata.Sql.Functions;

namespace Picodata.Sql;

/// <summary>
/// Decides which statements of functions, triggers and foreign keys may run inside of a direct statement (docs/internals/direct.md).
/// A refusal leaves the whole statement to the home. A client's own session has no such object.
/// </summary>
internal sealed class DirectAdmission
{
    /// <summary>The direct statement that runs.</summary>
    public (DirectStatement Statement, IDirectTicket Ticket)? Running { get; set; }

    /// <summary>
    /// Admits a statement of a trigger or a function if the ticket admits its bucket too. It may write only inside of a statement that
    /// writes.
    /// </summary>
    public void Admit(PlannedStatement planned, CachedPlan plan, Datum[] parameters, EvaluationContext evaluation)
    {
        if (ReferenceEquals(planned, Running?.Statement.Planned) || plan.IsPortable)
        {
            return;
        }

        Refuse(when: Running is not var (outer, ticket) || plan.Keyed is not { SequenceOid: 0 } keyed || (keyed.Writes && !outer.Writes)
            || !Array.TrueForAll(keyed.Spaces, space => ticket.Has(space, keyed.Writes))
            || keyed.BucketOf(parameters, evaluation) is not { } bucket
            || !Array.TrueForAll(keyed.Tables, table => ticket.Admits(table, bucket)));
    }

    /// <summary>Refuses a table in which the ticket allows no row locks.</summary>
    public void RequireSpace(uint spaceId) => Refuse(when: Running?.Ticket.Has(spaceId, writes: true) != true);

    /// <summary>Leaves the running direct statement to the home.</summary>
    public void Refuse(bool when = true)
    {
        if (when)
        {
            throw new DbException(SqlStates.FeatureNotSupported, "a function in a direct statement can run only on the home replicaset");
        }
    }
}
