using Picodata.Storage;

namespace Picodata.Sql;

/// <summary>Runs parts of statements where the rows are: what an instance's engine does for the coordinator. Thread-safe.</summary>
public interface IFragments
{
    /// <summary>
    /// The rows that a fragment gives, computed while they are read, over what the transaction's running statement sees here. Each is a MessagePack array, valid until the next is asked for. Errors are <see cref="Core.DbException"/>.
    /// </summary>
    /// <param name="fragment">As the home's engine has made it (<see cref="IShardedTransaction.Run"/>).</param>
    IndexCursor Open(Transaction transaction, ReadOnlyMemory<byte> fragment, CancellationToken cancel);

    /// <summary>Reads from such a cursor on another thread, because the caller must send heartbeats meanwhile. Can throw 53000.</summary>
    ValueTask<bool> ComputeAsync(Func<bool> read);
}
