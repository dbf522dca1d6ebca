namespace Picodata.Sql.Commands;

/// <summary>What RESTORE DATABASE requests.</summary>
/// <param name="Backup">The backup's name, as the user typed it.</param>
/// <param name="Owners">The ids of the owners whose backups the user may name.</param>
/// <param name="User">The user who logged in, for the audit log.</param>
public sealed record DatabaseRestoreOrder(string Backup, ObjectRequest Request, IReadOnlyList<uint> Owners, string User);

/// <summary>Reads a backup for RESTORE DATABASE, and runs the steps of the restore. Returns their report.</summary>
public delegate Task<IReadOnlyList<RestoreLine>> DatabaseRestorer(DatabaseRestoreOrder order, CancellationToken cancel);
