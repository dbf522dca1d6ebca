namespace Picodata.Sql;

/// <summary>The calls by which other instances act for the session.</summary>
public sealed partial class SqlSession
{
    /// <inheritdoc/>
    public SessionProfile? DirectProfile => Handover.DirectProfile;

    /// <inheritdoc/>
    public bool HasPortals => portals.Count > 0;

    /// <inheritdoc/>
    public long DirectKey { get; set; }

    private DirectHandover Handover => field ??= parts.NewHandover();

    /// <inheritdoc/>
    public StatementText? TextOf(string statementName) => Handover.TextOf(statementName);

    /// <inheritdoc/>
    public void NoteDraws(IEnumerable<(uint SequenceOid, long Value)> taken, IReadOnlyList<DrawnValue> pending) =>
        Handover.NoteDraws(taken, pending);

    /// <inheritdoc/>
    public void NoteChange(byte[] newSettings, Discards discards) => Handover.NoteChange(newSettings, discards);

    /// <inheritdoc/>
    public void ReplaceStatement(string name, DirectText text, ToldTypes? told) => Handover.ReplaceStatement(name, text, told);

    /// <inheritdoc/>
    public void NoteAttempt(TimeSpan length, string lastText) => work.NoteAttempt(length, lastText);

    /// <inheritdoc/>
    public void WatchCancels(Action<bool> missed) => work.WatchCancels(missed);

    /// <inheritdoc/>
    public void WatchStatements(Action<string, bool> changed) => Handover.WatchStatements(changed);

    /// <inheritdoc/>
    public SessionState? StateWith(int knownStatements) => Handover.StateWith(knownStatements);

    /// <inheritdoc/>
    public void Resume(
        SessionState state, IEnumerable<(uint SequenceOid, long Value)> taken, IEnumerable<(string Name, DirectText Text)> prepared) =>
        Handover.Resume(state, taken, prepared);

    /// <inheritdoc/>
    public ValueTask TakeOverAsync(BlockState block) => parts.NewTakeover().RunAsync(block);
}
