using Picodata.Sql;
using Picodata.Storage;

namespace Picodata.Unit.Sql.Spread;

/// <summary>An owner without blocks or sequences, whose one ticket admits whatever a test has not forbidden.</summary>
internal sealed class OpenTicket : IDirectTicket, IDirectRows
{
    public IDirectRows Rows => this;

    public string Replicaset => "owner1";

    public bool IsHome => false;

    public long? Version => 1;

    public bool Holds { get; init; } = true;

    /// <summary>A table with a commit on its way: a prepared part writes it, or its new global rows are announced.</summary>
    public uint Changing { get; init; }

    /// <summary>Not null when another replicaset has all buckets.</summary>
    public string? Other { get; init; }

    public HomeReason? Obstacle { get; init; }

    public bool IsSealed { get; private set; }

    public bool Seal() => IsSealed = Holds;

    public void Unseal() => IsSealed = false;

    public HomeReason? ObstacleAfter(TimeSpan age, Transaction? local) => Obstacle;

    public bool Has(SpreadTable table, bool writes) => true;

    public bool HasCopy(uint spaceId, bool locksKeys) => locksKeys || spaceId != Changing;

    public bool IsHere(SpreadTable table, int bucket) => Other is null;

    public bool Admits(SpreadTable table, int bucket) => Other is null && table.SpaceId != Changing;

    public string? OtherOwnerOf(ShardAccess access) => Other;

    public Task? WaitForChanges(uint[] spaces) => null;

    public Task? WaitForPrepared(uint[] spaces, int bucket) => null;

    public ValueTask<long?> CommitAsync(Transaction transaction) => new(Holds ? transaction.Commit() : null);

    public IDirectTicket Begin() => this;

    public ValueTask<(SequenceRange Value, long Version)?> DrawAsync(uint sequenceId, int most) => default;

    public IDirectBlock? Enter(Guid id, int statements, CancellationToken lost, bool keepsView) => null;
}
