namespace Picodata.Server;

/// <summary>What the page needs of the home's primary. The numbers go between instances.</summary>
internal enum HomeWork
{
    /// <summary>Nothing but the check of the user that comes before all.</summary>
    Confirm = 0,
    ListSessions = 1,
    Cancel = 2,
    Terminate = 3,
    ListBackups = 4,
    BackUp = 5,
    BackUpChanges = 6,
    Verify = 7,
    RestoreOnTrial = 8,
    ListStatements = 9,
    ListTables = 10,
}

/// <param name="Address">The client's, as <c>pg_stat_activity</c> shows it.</param>
internal sealed record HomeOrder(HomeWork Work, Visitor Visitor, string? Address)
{
    /// <summary>The backup to verify or restore on trial.</summary>
    public string? Backup { get; init; }

    /// <summary>The session to cancel or terminate.</summary>
    public int Pid { get; init; }

    /// <inheritdoc cref="SignalWish.Start"/>
    public long? Start { get; init; }

    /// <summary>The database to connect to; null for the first one.</summary>
    public string? Database { get; init; }

    /// <summary>A text that the names of the listed tables must contain.</summary>
    public string? Find { get; init; }
}

/// <summary>Has the one part that the order asked for.</summary>
internal sealed record HomeAnswer(
    SessionsAnswer? Sessions = null, SignalAnswer? Signal = null, BackupsAnswer? Backups = null, BackupJob? Job = null,
    StatementsAnswer? Statements = null, TablesAnswer? Tables = null);

/// <param name="Start">As the list has shown it: <c>statementStart</c> to cancel, <c>sessionStart</c> to terminate. Nothing is done when it is another by now.</param>
internal sealed record SignalWish(long? Start);

/// <param name="IsSent">False: the statement or session is not there any more.</param>
internal sealed record SignalAnswer(bool IsSent);

internal sealed record BackupRequest(bool Incremental);

internal sealed record VerifyRequest(bool Restore);
