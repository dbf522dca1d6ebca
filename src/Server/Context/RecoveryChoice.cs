using Picodata.Cluster;
using Picodata.Storage;

namespace Picodata.Server;

/// <summary>The operator's orders for recovery at one start of an instance.</summary>
/// <param name="Force">Skip damaged parts, listing each.</param>
/// <param name="ToGap">Stop at a hole in the chain of logs.</param>
internal sealed record RecoveryChoice(bool Force, bool ToGap)
{
    /// <summary>The order to begin a new cluster on this directory alone, or null.</summary>
    public RescueOrder? Rescue { get; init; }

    /// <summary>The addresses that are configured replace those that the cluster knows.</summary>
    public bool HasMoved { get; init; }

    /// <summary>The iproto address of a new cluster that this instance must join, giving up its vote and rows; or null.</summary>
    public string? Follow { get; init; }

    /// <summary>
    /// The iproto address of a new cluster that this instance joins with its rows. Its old catalog may not know that address.
    /// </summary>
    public string? Successor { get; init; }

    /// <summary>The order to take the rows back to a mark before anything else, or null.</summary>
    public RewindChoice? Rewind { get; init; }

    /// <summary>
    /// The process has already run at its addresses. A copy that was admitted at new addresses keeps them when it starts a new cluster.
    /// </summary>
    public bool KeepsAddresses { get; init; }
}

/// <summary>The operator's order <c>--rescue</c>, or that of <c>picodata recover</c>.</summary>
/// <param name="Cluster">UUID of the cluster that is given up, or null when the order names none.</param>
/// <param name="IsChecked">The instance has just found that no majority answers, so it ignores the leader that others report.</param>
internal sealed record RescueOrder(Guid? Cluster, bool IsChecked = false)
{
    /// <summary>Instances that come along with their rows.</summary>
    public IReadOnlyList<string> Kept { get; init; } = [];

    /// <summary>Their directories, see <see cref="RescueRules.PlaceOf"/>; empty: not known.</summary>
    public IReadOnlyList<string> Places { get; init; } = [];

    /// <inheritdoc cref="RecoveryOrder.Strayed"/>
    public IReadOnlyList<string> Strayed { get; init; } = [];

    public static RescueOrder Parse(string? text) =>
        string.IsNullOrEmpty(text) ? new RescueOrder((Guid?)null)
        : Guid.TryParse(text, out Guid cluster) ? new RescueOrder(cluster)
        : throw new ConfigException($"--rescue={text}: that is not the UUID of a cluster");
}

/// <summary>The position that the next start takes the rows back to.</summary>
/// <param name="Mark">Given at the home.</param>
internal sealed record RewindChoice(long Lsn, ClusterMark? Mark);
