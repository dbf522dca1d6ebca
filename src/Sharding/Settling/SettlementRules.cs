using Picodata.Core;

namespace Picodata.Sharding;

/// <summary>Why a transaction ends as it does. The first that applies counts.</summary>
public enum SettlementReason
{
    /// <summary>An earlier run has logged its outcome.</summary>
    Logged,

    /// <summary>The lost decider's archive has the decision.</summary>
    Archived,

    /// <summary>A surviving place has applied its part.</summary>
    Applied,

    /// <summary>A surviving place has no prepared part, so it cannot have been decided.</summary>
    Unprepared,

    /// <summary>The operator has asked for the rollback.</summary>
    Overridden,

    /// <summary>All surviving places are prepared. Its client may have been told that it is committed.</summary>
    Presumed,

    /// <summary>A surviving replicaset has committed it, and the lost one had a part.</summary>
    DecidedElsewhere,
}

/// <summary>The outcome of one transaction that a lost replicaset has left unfinished.</summary>
/// <param name="WaitsAt">Surviving replicasets that have a prepared part which the lost one was to decide.</param>
public sealed record SettledTransaction(
    Guid Id, bool IsCommitted, SettlementReason Reason, IReadOnlyList<string> WaitsAt, IReadOnlyList<string> Tables);

/// <summary>What the operator says about the transactions of a lost replicaset.</summary>
/// <param name="Archived">Transactions whose decisions its archive has, and that may still have a prepared part.</param>
/// <param name="Rollbacks">Transactions that are not to be presumed committed.</param>
public sealed record SettlementOrder(string Replicaset, IReadOnlyCollection<Guid> Archived, IReadOnlyCollection<Guid> Rollbacks);

/// <summary>Decides the transactions of a lost replicaset (docs/internals/settling.md). Pure.</summary>
internal static class SettlementRules
{
    /// <summary>22023 when the operator asks for a rollback that is known to be wrong, or names an unknown transaction.</summary>
    /// <param name="survivors">What the other replicasets know, the home among them.</param>
    /// <param name="logged">The outcomes of earlier runs.</param>
    public static List<SettledTransaction> Decide(
        SettlementOrder order, IReadOnlyList<OwnerDoubts> survivors, IReadOnlyDictionary<Guid, bool> logged)
    {
        List<SettledTransaction> all =
        [
            .. survivors.SelectMany(owner => owner.Parts.Select(part => (owner.Replicaset, Part: part)))
                .Where(one => one.Part.Decider == order.Replicaset)
                .GroupBy(one => one.Part.Id, (_, parts) => Decide(order, survivors, logged, parts.ToDictionary())),
            .. survivors.SelectMany(owner => owner.Decided).Where(decision => decision.Places.Contains(order.Replicaset))
                .Select(decision => new SettledTransaction(decision.Id, true, SettlementReason.DecidedElsewhere, [], [])),
        ];
        foreach (Guid id in order.Rollbacks)
        {
            bool? isCommitted = all.Find(one => one.Id == id)?.IsCommitted ?? (logged.TryGetValue(id, out bool known) ? known : null);
            if (isCommitted != false)
            {
                string why = isCommitted is null ? $"it is not waiting for {order.Replicaset}" : "it is known to be committed";
                throw new DbException(SqlStates.InvalidParameterValue, $"transaction {id} cannot be rolled back: {why}");
            }
        }

        return all;
    }

    /// <param name="parts">The prepared parts of one transaction, by their replicasets.</param>
    private static SettledTransaction Decide(
        SettlementOrder order, IReadOnlyList<OwnerDoubts> survivors, IReadOnlyDictionary<Guid, bool> logged,
        Dictionary<string, WaitingPart> parts)
    {
        WaitingPart any = parts.Values.First();
        (bool isCommitted, SettlementReason reason) =
            logged.TryGetValue(any.Id, out bool known) ? (known, SettlementReason.Logged)
            : order.Archived.Contains(any.Id) ? (true, SettlementReason.Archived)
            : survivors.Any(owner => owner.Applied.Contains(any.Id)) ? (true, SettlementReason.Applied)
            : survivors.Any(owner => any.Places.Contains(owner.Replicaset) && !parts.ContainsKey(owner.Replicaset))
                ? (false, SettlementReason.Unprepared)
            : order.Rollbacks.Contains(any.Id) ? (false, SettlementReason.Overridden)
            : (true, SettlementReason.Presumed);
        return new SettledTransaction(
            any.Id, isCommitted, reason, [.. parts.Keys], [.. parts.Values.SelectMany(part => part.Tables).Distinct()]);
    }
}
