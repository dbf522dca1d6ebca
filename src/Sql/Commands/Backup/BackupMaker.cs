namespace Picodata.Sql.Commands;

/// <summary>What a BACKUP statement requests.</summary>
/// <param name="Root">The directory for the backup; null for the configured one.</param>
/// <param name="IsIncremental">Only the changes since the newest backup in that directory are wanted.</param>
/// <param name="WithProgram">The backup includes the program's files.</param>
public sealed record BackupWish(string? Root, bool IsIncremental, bool WithProgram)
{
    /// <summary>Replicasets that cannot be reached are left out.</summary>
    public bool IsPartial { get; init; }

    /// <summary>The name of an existing backup that is verified instead.</summary>
    public string? Verified { get; init; }

    /// <summary>The user who asks, for the audit log.</summary>
    public string User { get; init; } = "admin";

    /// <summary>Set by BACKUP DATABASE.</summary>
    public BackupOwner? Owner { get; init; }
}

/// <summary>The owner of the database that BACKUP DATABASE names.</summary>
/// <param name="Keep">The number of backups that an owner keeps.</param>
/// <param name="UserExists">Says whether a user or a role has this id now.</param>
public sealed record BackupOwner(uint Id, string Database, int Keep, Func<uint, bool> UserExists);

/// <summary>Makes backups for <c>BACKUP</c>.</summary>
public delegate ValueTask<BackupAnswer> BackupMaker(BackupWish wish, CancellationToken cancel);

/// <summary>A backup that was made.</summary>
/// <param name="Place">Its location, for a person to read.</param>
/// <param name="Remarks">Anything about the backup that its user might not expect.</param>
public sealed record BackupAnswer(string Name, string Place, IReadOnlyList<string> Remarks);
