using Picodata.Core;

namespace Picodata.Sql;

/// <summary>
/// Holds back the audit events of a round's writes until the round is about to be kept. Whoever repeats a round records them again.
/// </summary>
internal sealed class RoundAudit(IAuditLog? log, RoundTransaction round, RoundRefusal refusal)
{
    /// <summary>All events reach the log's queue at once, and that drops what does not fit.</summary>
    private const int MostEvents = 1000;

    private readonly List<AuditEvent> held = [];

    /// <summary>False when this instance has no audit log. The home may have one.</summary>
    public bool IsOn => log is { IsOn: true };

    /// <inheritdoc cref="RoundClient.Address"/>
    public string? Address => round.Client.Address;

    public void Add(AuditEvent write)
    {
        refusal.Require(IsOn, HomeReason.Session);
        refusal.Require(held.Count < MostEvents, HomeReason.TooLong);
        held.Add(write);
    }

    public void Record()
    {
        foreach (AuditEvent write in held)
        {
            log!.Tell(write);
        }
    }

    public void Clear() => held.Clear();
}
