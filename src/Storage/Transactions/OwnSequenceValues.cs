namespace Picodata.Storage;

/// <summary>
/// The last values of the sequences that a transaction has created or altered. They are rows of the transaction, and a rollback to a
/// savepoint takes rows back, but it must not take values back. A value lives as long as the definition that it was drawn under.
/// </summary>
internal sealed class OwnSequenceValues
{
    /// <summary>By the address of the definition's row.</summary>
    private readonly Dictionary<nint, (uint Sequence, long Last)> values = [];

    public void Note(nint definition, uint sequence, long last) => values[definition] = (sequence, last);

    /// <summary>The row was taken back, and its address may be used again.</summary>
    public void Forget(nint definition) => values.Remove(definition);

    /// <summary>The values whose definitions are the newest of their sequences.</summary>
    public List<(uint Sequence, long Last)> Current(Func<uint, nint> definitionOf) =>
        [.. values.Where(pair => definitionOf(pair.Value.Sequence) == pair.Key).Select(pair => pair.Value)];
}
