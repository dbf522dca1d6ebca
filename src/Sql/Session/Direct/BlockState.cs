namespace Picodata.Sql;

/// <summary>A direct block as the client's instance knows it (docs/internals/direct.md).</summary>
/// <param name="Id">Its name at the owner.</param>
/// <param name="StartedAt">What <c>now()</c> gives in it.</param>
/// <param name="IsReadOnly">What BEGIN has said; null for the session's default.</param>
public sealed record BlockState(Guid Id, DateTimeOffset StartedAt, bool? IsReadOnly)
{
    /// <summary>Those that were answered.</summary>
    public int Statements { get; init; }

    /// <summary>The replicaset that has run them; empty before the first one.</summary>
    public string Owner { get; init; } = "";

    /// <summary>One of them may have written or locked a row.</summary>
    public bool HasWritten { get; init; }

    /// <summary>The last text, for pg_stat_activity.</summary>
    public string LastText { get; init; } = "";
}
