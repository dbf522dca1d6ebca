using Picodata.Storage;

namespace Picodata.Sql;

/// <summary>The position of each part of a session's transaction at a savepoint.</summary>
/// <param name="Stamp">The <see cref="SessionTransaction.Stamp"/> that began with it.</param>
/// <param name="Storage">Null in a rented session whose round had used no rows yet.</param>
internal sealed record Savepoint(string Name, long Stamp, TransactionMark? Storage, int Elsewhere, int Settings, int AuditedChanges)
{
    public bool HasUserChanges { get; init; }

    public TransactionCharacteristics Modes { get; init; }

    public int Channels { get; init; }

    /// <summary>In a rented session: what earlier rounds of the block had done.</summary>
    public BlockPart[] Parts { get; init; } = [];
}
