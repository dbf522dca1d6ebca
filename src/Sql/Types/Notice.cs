namespace Picodata.Sql.Types;

/// <summary>Severity of a notice.</summary>
public enum NoticeSeverity { Debug, Log, Info, Notice, Warning }

/// <summary>A message that the client did not ask for.</summary>
public sealed record Notice(NoticeSeverity Severity, string SqlState, string Message, string? Detail = null, string? Hint = null);
