namespace Picodata.Sql;

/// <summary>
/// What a session at rest keeps beside its prepared statements. With them another session can take its place (docs/internals/direct.md).
/// Only sessions read the bytes. Each is the same array as long as nothing changes.
/// </summary>
/// <param name="Settings">Who has logged in, the database, and all settings.</param>
/// <param name="Drawn">What <c>currval</c> and <c>lastval</c> give.</param>
public readonly record struct SessionState(byte[] Settings, byte[] Drawn);

/// <summary>A prepared statement as another instance knows it.</summary>
/// <param name="IsDirect">It may run without the home.</param>
public sealed record StatementText(DirectText Text, bool IsDirect)
{
    /// <summary>Null unless it may.</summary>
    public DirectText? Direct => IsDirect ? Text : null;
}
