using Picodata.Storage;

namespace Picodata.Sharding;

/// <summary>
/// The part of a wide block that waits for its decider. Its state changes in the turn of direct commits.
/// </summary>
/// <param name="Holder">Has its locks.</param>
/// <param name="Block">Null when it was prepared in an earlier reign.</param>
internal sealed record PreparedPart(Guid Id, PartNote Note, PreparedBuckets.Entry Buckets, Transaction Holder, DirectBlock? Block)
{
    public string Decider => Note.Decider;

    /// <summary>A timestamp.</summary>
    public long PreparedAt => Buckets.PreparedAt;

    /// <summary>False when no permit stands for it any more. The home may change its tables then, so it must not stay open.</summary>
    public bool IsAlive => Block?.IsAlive == true;

    /// <summary>Not null while its commit is on the way to the in-sync set.</summary>
    public Task? Applying { get; set; }

    /// <summary>The log has told that its decider is away.</summary>
    public bool IsReported { get; set; }

    /// <summary>In the turn.</summary>
    /// <param name="keepsBlock">Its block is open again, with its writes and locks.</param>
    public void Leave(bool keepsBlock)
    {
        if (!keepsBlock)
        {
            Block?.GiveUp();
        }

        ((IDisposable?)Block ?? Holder).Dispose();
    }
}
