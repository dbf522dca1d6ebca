using Picodata.Core;
using Picodata.Storage;
using Picodata.Storage.Files;

namespace Picodata.Backup;

/// <summary>
/// The rows of one replicaset other than the home, in memory: its part of a backup, then its own log. A replicaset that has no part
/// in the backup joined later, and begins empty at LSN 0. Used by one thread.
/// </summary>
internal sealed class PartRows : IDisposable
{
    private readonly ReplayContext context;

    private PartRows(ReplayContext context) => this.context = context;

    public ReplayedRows Rows { get; } = new();

    /// <summary>The position that <see cref="Rows"/> has.</summary>
    public LogPlace Place { get; private set; }

    /// <summary>The time of the last transaction that <see cref="Follow"/> has applied.</summary>
    public DateTimeOffset? Time { get; private set; }

    /// <summary>
    /// Loads the replicaset's rows at the cut of the chain's last backup, and compares them with the part's fingerprints.
    /// </summary>
    public static PartRows Load(ReplayContext context, BackupChain chain, Guid replicaset)
    {
        var part = new PartRows(context);
        try
        {
            part.Load(chain, replicaset);
            return part;
        }
        catch
        {
            part.Dispose();
            throw;
        }
    }

    /// <summary>Applies the log up to a position, or to the end of the archive if there is none.</summary>
    public void Follow(ArchiveIndex archive, LogPlace? end) => (Place, Time) = context.Replay(Rows, archive, Place, end);

    public void Dispose() => Rows.Dispose();

    private void Load(BackupChain chain, Guid replicaset)
    {
        BackupLink last = chain.Links[^1];
        if (last.Manifest.PartOf(replicaset) is not { } part)
        {
            Rows.Bootstrap();
            return;
        }

        BackupLink[] links = [.. chain.Links.Reverse().TakeWhile(link => link.Manifest.PartOf(replicaset) is not null)];
        int full = Array.FindIndex(links, link => part.SnapshotIn(link) is not null);
        if (full < 0)
        {
            throw new BackupException($"neither {last.Directory} nor a backup that it continues has a snapshot of {part.Replicaset}");
        }

        SnapshotRows.Read(context.Files, part.SnapshotIn(links[full])!, Take, context.Report("loading"), context.Cancel);
        Place = links[full].Manifest.PartOf(replicaset)!.Place;
        Follow(ArchiveIndex.ReadPart(context.Files, [], Guid.Empty, replicaset, links[..full].Select(link => link.Directory)), part.Place);
        Time = null;

        using DatabaseImage image = Rows.OpenImage();
        image.Restrict(space => part.TableIds.Contains(space));
        TableCensus found = TableCensus.OfRows(image, context.Cancel);
        context.Compare($"the part of {part.Replicaset} in {last.Directory}", part.TablesIn(context.Files, last), found);
    }

    private void Take(uint spaceId, ReadOnlySpan<byte> tuple)
    {
        if (context.Wants(spaceId))
        {
            context.Add(Rows, spaceId, tuple);
        }
    }
}
