namespace Picodata.Backup;

/// <summary>A cluster that has left backups on a shelf, or logs in an archive.</summary>
/// <param name="Name">As its newest backup has it, or that of a cluster that it goes on from; empty when nothing tells.</param>
/// <param name="Continues">The clusters that it goes on from, the one that it was made of first.</param>
/// <param name="Backups">Whole ones, as far as their manifests tell; by their LSNs, whatever clocks said.</param>
/// <param name="Archived">The last transaction in its archived logs, or null when it has none.</param>
public sealed record BackedCluster(Guid Uuid, string Name, IReadOnlyList<FormerCluster> Continues, IReadOnlyList<ShelvedBackup> Backups, (long Lsn, DateTimeOffset Time)? Archived)
{
    /// <summary>The newest moment that is known of it.</summary>
    public DateTimeOffset Newest => Max(Backups.Count > 0 ? Backups[^1].Manifest!.Moment : DateTimeOffset.MinValue, Archived?.Time ?? DateTimeOffset.MinValue);

    /// <summary>When it began to be another one than that before it; null: not known, or it began with nothing.</summary>
    public DateTimeOffset? Began => Continues.Count > 0 ? Continues[0].Until : null;

    /// <summary>For a person who has to choose.</summary>
    public override string ToString()
    {
        string backups = Backups.Count switch { 0 => "archived logs, and no backup", 1 => "1 backup", var count => $"{count} backups" };
        return $"{(Name.Length > 0 ? Name : "?")}  {Uuid:D}  {backups}, up to {RecoveryTarget.Format(Newest)}{(Continues.Count > 0 ? $"; continues cluster {Continues[0].ClusterUuid:D}" : "")}";
    }

    private static DateTimeOffset Max(DateTimeOffset left, DateTimeOffset right) => left > right ? left : right;
}

/// <summary>Whose backups are meant, as far as somebody has said, or it can be told.</summary>
/// <param name="Said">Name or UUID, as a person gives it; null: nobody has said.</param>
/// <param name="Own">UUID of the cluster to which the directory in question belongs; null: to none.</param>
/// <param name="Configured">The cluster's name in the configuration in question; null: there is none.</param>
public sealed record ClusterWish(string? Said = null, Guid? Own = null, string? Configured = null)
{
    /// <summary>Nothing tells: there must be one cluster only.</summary>
    public static ClusterWish Any { get; } = new();
}
