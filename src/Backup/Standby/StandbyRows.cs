using Picodata.Core;
using Picodata.Storage;
using Picodata.Storage.Files;

namespace Picodata.Backup;

/// <summary>
/// The rows of <c>_schema</c> on a standby. It takes from its source what a restore takes. It also keeps the source's bucket maps, with
/// a prefix to their keys, because they do not describe its own replicasets.
/// </summary>
internal static class StandbyRows
{
    private static readonly string Prefix = KeyFamily.Standby.Text;

    /// <summary>Makes the rows of a backup those of a standby.</summary>
    public static void Begin(ReplayedRows rows, BackupManifest backup)
    {
        if (backup.IsPartial || backup.IsMerged)
        {
            string lack = backup.IsPartial ? "is partial" : "was made while a member of the sharded cluster ran a version before 0.3.0";
            throw new BackupException($"a standby cannot begin with backup {backup.Name}, which {lack}: make a new backup");
        }

        ILookup<string, uint> owners = BackupRows.TablesOfOwners(rows);
        SourcePart[] parts =
            [.. backup.Parts.Select(part => new SourcePart(part.Replicaset, part.Uuid, part.Place, owners.Contains(part.Replicaset)))];
        List<RowChange> added = [new StandbyPosition(backup.ClusterUuid, backup.Replicaset, backup.Place, backup.Moment, parts).ToRow()];
        using (DatabaseImage image = rows.OpenImage())
        {
            added.AddRange(Find(image, KeyFamily.BucketMap.Text).Select(map => WithKey(map, Prefix + map.SchemaKey)));
        }

        added.ForEach(row => rows.Replace(row.SpaceId, row.Bytes));
    }

    /// <summary>What a change in the log of the source's home is on the standby. Null if it is left out.</summary>
    public static RowChange? Translate(RowChange change)
    {
        if (change.SchemaKey is not { } key)
        {
            return change.SpaceId == SystemSpaces.Cluster ? null : change;
        }

        KeyFamily family = KeyFamily.All.First(known => known.Matches(key));
        bool isOwn = family == KeyFamily.Standby || family == KeyFamily.FormerClusters || family == KeyFamily.RestorePoint;
        return family == KeyFamily.BucketMap ? WithKey(change, Prefix + key)
            : family.Subject is KeySubject.Definitions or KeySubject.LocalState && !isOwn ? change
            : null;
    }

    /// <summary>The source's bucket maps, as the source has them.</summary>
    public static IReadOnlyList<byte[]> SourceMaps(Database database)
    {
        using DatabaseImage image = database.OpenImage();
        return [.. Find(image, Prefix + KeyFamily.BucketMap.Text).Select(map => WithKey(map, map.SchemaKey![Prefix.Length..]).Bytes)];
    }

    /// <summary>The changes that make a standby an ordinary cluster, which continues its source.</summary>
    public static IReadOnlyList<RowChange> End(Database database, FormerCluster source)
    {
        using DatabaseImage image = database.OpenImage();
        IEnumerable<FormerCluster> others = FormerCluster.Of(database).Where(former => former.ClusterUuid != source.ClusterUuid);
        return
        [
            .. Find(image, Prefix).Select(row => new RowChange(row.SpaceId, SystemSpaces.SchemaKey(row.SchemaKey!), IsDelete: true)),
            new RowChange(SystemSpaces.Schema, FormerCluster.Row([source, .. others])),
        ];
    }

    /// <param name="prefix">Ends with a colon.</param>
    private static List<RowChange> Find(DatabaseImage image, string prefix)
    {
        using IndexCursor rows = image.OpenCursor(SystemSpaces.Schema, SystemSpaces.SchemaKeys(prefix));
        var found = new List<RowChange>();
        while (rows.MoveNext())
        {
            found.Add(new RowChange(SystemSpaces.Schema, rows.Current.ToArray()));
        }

        return found;
    }

    private static RowChange WithKey(RowChange change, string key)
    {
        var old = new MsgPackReader(change.Bytes);
        var row = new MsgPackWriter();
        row.WriteArrayHead(old.ReadArrayHead());
        row.WriteString(key);
        old.Skip();
        row.WriteRaw(change.Bytes.AsSpan(old.Position));
        return change with { Bytes = row.ToArray() };
    }
}
