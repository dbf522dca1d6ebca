namespace Picodata.Sql;

/// <summary>A direct block between two rounds. The client's instance keeps it (docs/internals/direct.md).</summary>
/// <param name="Id">Its name at the owners.</param>
/// <param name="StartedAt">What <c>now()</c> gives in it.</param>
/// <param name="IsReadOnly">Null for the session's default.</param>
public sealed record BlockState(Guid Id, DateTimeOffset StartedAt, bool? IsReadOnly)
{
    /// <summary><see cref="StartedAt"/> in microseconds since 2000.</summary>
    internal long Timestamp => Functions.EvaluationContext.TimestampOf(StartedAt);

    /// <summary>Its isolation level as SHOW prints it; null for the session's default.</summary>
    public string? Isolation { get; init; }

    /// <summary>Null in READ COMMITTED, and until its first query.</summary>
    public BlockSnapshot? Snapshot { get; init; }

    /// <summary>What it has set, oldest first.</summary>
    public BlockSetting[] Settings { get; init; } = [];

    /// <summary>One for each replicaset that has kept a round, oldest first.</summary>
    public BlockPart[] Parts { get; init; } = [];

    /// <summary>Oldest first.</summary>
    public BlockSavepoint[] Savepoints { get; init; } = [];

    /// <summary>Those that its client could still use.</summary>
    public CarriedPortal[] Portals { get; init; } = [];

    /// <summary>Those that its commit is going to send, oldest first.</summary>
    public Notification[] Notifications { get; init; } = [];

    /// <summary>True after an error, until it is rolled back to a savepoint.</summary>
    public bool IsFailed { get; init; }

    /// <summary>
    /// True when a text may be analyzed in another way in it than outside. Only timeouts and custom settings are known not to do that.
    /// </summary>
    public bool ChangesAnalysis => Array.Exists(
        Settings, setting => !setting.Name.Contains('.') && !setting.Name.EndsWith("_timeout", StringComparison.Ordinal));

    /// <summary>True when its commit changes the settings of the session.</summary>
    public bool ChangesSession => Array.Exists(Settings, setting => !setting.IsLocal);

    /// <summary>For pg_stat_activity. Only the hand-over has it.</summary>
    public string LastText { get; init; } = "";

    /// <summary>The <see cref="BlockPart.Statements"/> of a replicaset; 0 when it has no part.</summary>
    public int StatementsAt(string replicaset) => StatementsIn(Parts, replicaset);

    /// <summary>True when it has all statements of an earlier state, so that no owner has anything to undo.</summary>
    public bool Continues(BlockState earlier)
    {
        foreach (BlockPart part in earlier.Parts)
        {
            if (StatementsAt(part.Owner) < part.Statements)
            {
                return false;
            }
        }

        return true;
    }

    /// <summary>The block for a request to another instance. Only the client's instance fetches the rows of portals.</summary>
    public BlockState WithoutRows() => this with { Portals = [.. Portals.Select(portal => portal with { Rows = default })] };

    /// <summary>Gives the block of a reply the rows that <see cref="WithoutRows"/> has left out of the request.</summary>
    public BlockState WithRowsOf(BlockState sent) => this with
    {
        Portals =
        [
            .. Portals.Select(portal =>
                portal.LacksRows ? portal with { Rows = sent.Portals.First(old => old.Name == portal.Name).Rows } : portal),
        ],
    };

    internal static int StatementsIn(BlockPart[] parts, string replicaset) =>
        IndexOf(parts, replicaset) is >= 0 and var at ? parts[at].Statements : 0;

    /// <summary>Replaces or appends parts.</summary>
    internal BlockState With(ReadOnlySpan<BlockPart> kept)
    {
        BlockPart[] parts = [.. Parts];
        foreach (BlockPart part in kept)
        {
            if (IndexOf(parts, part.Owner) is >= 0 and var at)
            {
                parts[at] = part;
            }
            else
            {
                parts = [.. parts, part];
            }
        }

        return this with { Parts = parts };
    }

    private static int IndexOf(BlockPart[] parts, string replicaset)
    {
        int at = parts.Length - 1;
        while (at >= 0 && parts[at].Owner != replicaset)
        {
            at--;
        }

        return at;
    }
}

/// <summary>The cut that a REPEATABLE READ block reads at all replicasets.</summary>
/// <param name="Keeper">The replicaset that has borrowed it. That counts as the first statement of its part.</param>
public sealed record BlockSnapshot(string Keeper, long Cut);

/// <summary>A savepoint of a direct block. No owner keeps it before the hand-over.</summary>
/// <param name="Settings">The number of the block's settings before it.</param>
/// <param name="Parts">As they were then.</param>
/// <param name="Notifications">The number of the block's notifications before it.</param>
public sealed record BlockSavepoint(string Name, int Settings, BlockPart[] Parts, int Notifications = 0);
