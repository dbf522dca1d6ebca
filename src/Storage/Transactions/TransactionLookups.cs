namespace Picodata.Storage;

/// <summary>Lookups that other threads may make for a statement.</summary>
public sealed partial class Transaction
{
    /// <summary>False where each lookup has to go through the transaction: it has own rows in the table, or takes down what it reads.</summary>
    public bool CanShareLookups(uint spaceId) => isolation != IsolationLevel.Serializable && overlays?.ContainsKey(spaceId) != true;

    /// <summary>For a statement that began when <see cref="CanShareLookups"/> was true. It counts as having read the whole table.</summary>
    /// <param name="parts">Values in each key, one or more.</param>
    public IndexLookups ShareLookups(uint spaceId, uint indexId, int parts)
    {
        Space space = SpaceToRead(spaceId, out _);
        NoteRead(space.State);
        (SpaceIndex index, _) = IndexToRead(space, indexId);
        return new IndexLookups(index.Key!, View.RootOf(index.Tree!), parts);
    }
}
