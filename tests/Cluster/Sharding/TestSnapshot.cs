using Picodata.Sql;

namespace Picodata.ClusterUnit.Sharding;

/// <summary>The snapshot of a <see cref="TestBlock"/> in REPEATABLE READ.</summary>
internal sealed class TestSnapshot
{
    private long? borrowed;

    /// <summary>Null until the client has heard of it.</summary>
    public long? Cut { get; private set; }

    /// <summary>At an owner, before a statement. False: the home has to take the block over.</summary>
    public async Task<bool> TryUseAsync(IDirectBlock part, IDirectTicket ticket) => Cut is { } cut
        ? ticket.TryUseSnapshot(cut, part.Transaction)
        : (borrowed = await part.BorrowSnapshotAsync(ticket, CancellationToken.None)) is not null;

    /// <summary>At the client, after an answer. Returns true when that statement has taken the snapshot.</summary>
    public bool NoteAnswer()
    {
        bool isNew = Cut is null;
        Cut ??= borrowed;
        return isNew;
    }
}
