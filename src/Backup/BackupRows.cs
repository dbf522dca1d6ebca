using Picodata.Core;
using Picodata.Storage;

namespace Picodata.Backup;

/// <summary>
/// Makes the rows of the whole cluster in memory, at a backup's cut or at a later point in time. Each replicaset is replayed alone.
/// Sharded rows are taken from the replicasets that the home's maps name; all other rows are the home's. Changes no file.
///
/// R1 The rows of each replicaset are compared with the backup's fingerprints before any archived transaction is applied.
/// R2 Besides the result, the rows of one replicaset are in memory at a time.
/// Throws <see cref="CorruptionException"/> or <see cref="BackupException"/> if the files do not lead there.
/// </summary>
internal static class BackupRows
{
    /// <param name="point">Null for the cut of the chain's last backup.</param>
    public static ReplayedRows Load(ReplayContext context, BackupChain chain, PointInTime? point = null)
    {
        IReadOnlyList<PartPoint> parts = point?.Parts ?? [.. chain.Links[^1].Manifest.Parts.Select(PartPoint.AtCut)];
        context = parts.Any(part => part.IsUnmarked) ? context with { Decided = [] } : context;
        ReplayedRows rows = LoadHome(context, chain, point);
        try
        {
            ILookup<string, uint> tables = TablesOfOwners(rows);
            foreach (PartPoint part in parts.Where(part => tables.Contains(part.Replicaset)).OrderBy(part => part.IsUnmarked))
            {
                using PartRows own = PartRows.Load(context, chain, part.Uuid);
                if (part.Archive is { } archive)
                {
                    own.Follow(archive, part.Place);
                }

                Merge(context, own.Rows, [.. tables[part.Replicaset]], part.IsUnmarked, rows);
            }

            return rows;
        }
        catch
        {
            rows.Dispose();
            throw;
        }
    }

    /// <summary>Replays every replicaset up to the backup's cut and compares its rows, without keeping them.</summary>
    public static void Prove(ReplayContext context, BackupChain chain)
    {
        LoadHome(context, chain, null).Dispose();
        foreach (BackedPart part in chain.Links[^1].Manifest.Parts)
        {
            PartRows.Load(context, chain, part.Uuid).Dispose();
        }
    }

    /// <summary>The home's own rows, with its maps.</summary>
    public static ReplayedRows LoadHome(ReplayContext context, BackupChain chain, PointInTime? point)
    {
        var rows = new ReplayedRows();
        try
        {
            BackupLink last = chain.Links[^1];
            SnapshotRows.Read(context.Files, chain.Links[0].SnapshotPath, Take, context.Report("loading"), context.Cancel);
            ReplayChain(context, rows, chain);
            using (DatabaseImage image = rows.OpenImage())
            {
                TableCensus census = TableCensus.OfRows(image, context.Cancel);
                census.Include(last.Manifest.Parts.SelectMany(part => part.TablesIn(context.Files, last)));
                context.Compare(last.Directory, last.Manifest.Tables, census);
            }

            if (point is not null)
            {
                context.Replay(rows, point.Archive, last.Manifest.Place, point.Place);
            }

            return rows;
        }
        catch
        {
            rows.Dispose();
            throw;
        }

        void Take(uint spaceId, ReadOnlySpan<byte> tuple)
        {
            if (context.Only?.Takes(spaceId, tuple) != false)
            {
                context.Add(rows, spaceId, tuple);
            }
        }
    }

    /// <summary>Brings the home's rows from the full backup to the cut of the chain's last one.</summary>
    public static void ReplayChain(ReplayContext context, ReplayedRows rows, BackupChain chain)
    {
        BackupManifest full = chain.Links[0].Manifest;
        ArchiveIndex log = ArchiveIndex.Read(context.Files, [], full.ClusterUuid, runs: chain.Links.Skip(1).Select(link => link.Directory));
        context.Replay(rows, log, full.Place, chain.Links[^1].Manifest.Place);
    }

    /// <summary>For each replicaset in the home's maps, the tables of which it has buckets.</summary>
    public static ILookup<string, uint> TablesOfOwners(ReplayedRows home)
    {
        var found = new List<(string Owner, uint Table)>();
        using DatabaseImage image = home.OpenImage();
        using IndexCursor rows = image.OpenCursor(SystemSpaces.Schema, KeyRange.All);
        while (rows.MoveNext())
        {
            if (SchemaKeys.Map(SystemSpaces.Schema, rows.Current) is var (table, owners))
            {
                found.AddRange(owners.Select(owner => (owner, table)));
            }
        }

        return found.ToLookup(entry => entry.Owner, entry => entry.Table);
    }

    /// <param name="isUnmarked">Its position is in no mark. It may have prepared records that are decided, and rows that have moved.</param>
    private static void Merge(ReplayContext context, ReplayedRows part, HashSet<uint> tables, bool isUnmarked, ReplayedRows target)
    {
        if (isUnmarked)
        {
            part.CommitPrepared(context.Decided!.Contains, context.Wants);
        }

        using DatabaseImage image = part.OpenImage();
        image.Restrict(tables.Contains);
        while (image.MoveNext())
        {
            context.Cancel.ThrowIfCancellationRequested();
            if (!isUnmarked || !target.HasKeyOf(image.SpaceId, image.Tuple))
            {
                context.Add(target, image.SpaceId, image.Tuple);
            }
        }
    }
}
