using Picodata.Storage;

namespace Picodata.Sql;

/// <summary>The rows of a list of keys in an index of a spread table. Each replicaset is asked for many keys at once.</summary>
public interface IKeyedRows
{
    /// <summary>Opens the rows of the list's next key, in the order of the index. The last cursor must have been disposed of.</summary>
    IndexCursor OpenNext();
}
