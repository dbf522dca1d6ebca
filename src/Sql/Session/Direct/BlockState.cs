namespace Picodata.Sql;

/// <summary>A direct block as the client's instance knows it (docs/internals/direct.md).</summary>
/// <param name="Id">Its name at the owners.</param>
/// <param name="StartedAt">What <c>now()</c> gives in it.</param>
/// <param name="IsReadOnly">What BEGIN has said; null for the session's default.</param>
public sealed record BlockState(Guid Id, DateTimeOffset StartedAt, bool? IsReadOnly)
{
    /// <summary>One for each replicaset that has answered a statement. For the hand-over only, as is <see cref="LastText"/>.</summary>
    public IReadOnlyList<BlockPart> Parts { get; init; } = [];

    /// <summary>For pg_stat_activity.</summary>
    public string LastText { get; init; } = "";
}
