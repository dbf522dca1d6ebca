namespace Picodata.Sql;

/// <summary>A direct block as the client's instance knows it (docs/internals/direct.md).</summary>
/// <param name="Id">Its name at the owners.</param>
/// <param name="StartedAt">What <c>now()</c> gives in it.</param>
/// <param name="IsReadOnly">What BEGIN has said; null for the session's default.</param>
public sealed record BlockState(Guid Id, DateTimeOffset StartedAt, bool? IsReadOnly)
{
    /// <summary><see cref="StartedAt"/> in microseconds since 2000.</summary>
    internal long Timestamp => Functions.EvaluationContext.TimestampOf(StartedAt);

    /// <summary>Its SET LOCAL values, oldest first.</summary>
    public IReadOnlyList<LocalSetting> Settings { get; init; } = [];

    /// <summary>One for each replicaset that has kept a statement. A request leaves out that of its own owner.</summary>
    public IReadOnlyList<BlockPart> Parts { get; init; } = [];

    /// <summary>Oldest first. Only the hand-over has these and the following.</summary>
    public IReadOnlyList<BlockSavepoint> Savepoints { get; init; } = [];

    /// <summary>For pg_stat_activity.</summary>
    public string LastText { get; init; } = "";
}

/// <summary>A savepoint of a direct block. No owner knows of it before the hand-over.</summary>
/// <param name="Settings">The number of the block's settings before it.</param>
/// <param name="Statements">The number of statements before it, for each part that the block had then.</param>
public sealed record BlockSavepoint(string Name, int Settings, IReadOnlyList<int> Statements);
