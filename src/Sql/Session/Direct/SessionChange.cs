namespace Picodata.Sql;

/// <summary>What a client has discarded of its session, apart from settings.</summary>
[Flags]
public enum Discards
{
    None = 0,

    /// <summary>The values of <c>currval</c> and <c>lastval</c>.</summary>
    Sequences = 1,

    /// <summary>All prepared statements.</summary>
    Statements = 2,
}

/// <summary>
/// What rounds have done to a client's session without the home (docs/internals/direct.md). The client's instance keeps it until that
/// session runs something again.
/// </summary>
/// <param name="Settings">The new <see cref="SessionState.Settings"/>.</param>
/// <param name="Profile">The <see cref="DirectHandover.Profile"/> that they give.</param>
public sealed record SessionChange(byte[] Settings, SessionProfile Profile, Discards Discards)
{
    /// <summary>This change and an earlier one together.</summary>
    public SessionChange After(SessionChange? earlier) => this with { Discards = Discards | (earlier?.Discards ?? Discards.None) };
}
