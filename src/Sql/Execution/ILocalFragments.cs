using Picodata.Storage;

namespace Picodata.Sql.Execution;

/// <summary>Runs the part of a statement that reads this instance's own rows.</summary>
internal interface ILocalFragments
{
    /// <summary>The rows that wait here for other replicasets.</summary>
    Outboxes Outboxes { get; }

    /// <inheritdoc cref="IFragments.Open"/>
    IndexCursor Open(Transaction transaction, ReadOnlyMemory<byte> fragment, CancellationToken cancel);
}
