using Picodata.Storage;

namespace Picodata.Sharding;

/// <summary>A part that waits for its decider. Its state changes under <see cref="CommitTurn.Turn"/>.</summary>
/// <param name="Holder">Has its locks.</param>
/// <param name="Block">Null for a branch, and for a part of an earlier reign.</param>
internal sealed record PreparedPart(Guid Id, PartNote Note, PreparedBuckets.Entry Buckets, Transaction Holder, DirectBlock? Block)
{
    public string Decider => Note.Decider;

    public bool IsOfHome => Decider == PartNote.Home;

    /// <summary>A timestamp.</summary>
    public long PreparedAt => Buckets.PreparedAt;

    /// <summary>False when it has only locks, and these are in memory alone.</summary>
    public required bool HasRecord { get; init; }

    /// <summary>Its branch is still open, so the home's word is going to come by that stream.</summary>
    public bool HasBranch { get; set; }

    /// <summary>False when neither a branch nor a lease stands for it. The home may change its tables then, so it must end.</summary>
    public bool IsAlive => HasBranch || Block?.IsAlive == true;

    /// <summary>The decider's word has come.</summary>
    public bool IsCommitted { get; set; }

    /// <summary>It was rolled back, and a full disk has brought its record back.</summary>
    public bool IsRolledBack { get; init; }

    /// <summary>Applying it may take longer than a stream can go without a heartbeat.</summary>
    public bool IsLarge { get; init; }

    /// <summary>Its record does not tell, so this is true for all parts that an earlier reign has prepared for the home.</summary>
    public bool MayChangeMap { get; init; }

    /// <summary>The log has told that its decider is away.</summary>
    public bool IsReported { get; set; }

    /// <summary>Frees its locks.</summary>
    /// <param name="keepsBlock">Its block is open again instead, with its writes and locks.</param>
    public void Leave(bool keepsBlock)
    {
        if (Block is null)
        {
            Holder.EndKept(IsCommitted);
            return;
        }

        if (!keepsBlock)
        {
            Block.GiveUp();
        }

        Block.Dispose();
    }
}
