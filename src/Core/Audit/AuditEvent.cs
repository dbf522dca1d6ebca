namespace Picodata.Core;

/// <summary>How much an event of the audit log matters to who looks for an attack or a mistake.</summary>
public enum AuditSeverity { Low, Medium, High }

/// <summary>Something that the audit log tells (docs/operate/audit.md).</summary>
/// <param name="Title">Name of the kind of event, such as <c>create_table</c>.</param>
/// <param name="Initiator">Name of the user who did it.</param>
/// <param name="Message">One line for people.</param>
public sealed record AuditEvent(string Title, AuditSeverity Severity, string Initiator, string Message)
{
    /// <summary>What this kind of event tells besides.</summary>
    public IReadOnlyList<(string Name, string Value)> Fields { get; init; } = [];
}

/// <summary>Takes events for the audit log. Thread-safe; no call waits for a disk, and none throws.</summary>
public interface IAuditLog
{
    /// <summary>False when this instance drops all events.</summary>
    bool IsOn => true;

    /// <summary>Something that has happened at this instance.</summary>
    void Tell(AuditEvent what);

    /// <summary>What a committed transaction has changed for the whole cluster: every instance tells it that has the transaction.</summary>
    void TellEverywhere(IReadOnlyList<AuditEvent> changes);
}

/// <summary>What a user was refused: field of the error 42501, for the audit log.</summary>
/// <param name="Privilege">The right that is missing, such as <c>read</c>.</param>
/// <param name="ObjectType">Such as <c>table</c>.</param>
public sealed record AccessDenial(string Privilege, string ObjectType, string Object, string User);
