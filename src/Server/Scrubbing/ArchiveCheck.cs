using Picodata.Backup;
using Picodata.Core;

namespace Picodata.Server;

/// <summary>Each primary scrubs the archives of its own replicaset.</summary>
internal sealed class ArchiveCheck(InstanceContext here, Membership member, LogArchive archive, Func<long> rate)
    : RepositoryCheck(here, member, rate)
{
    public override string Subject => ScrubResult.Archive;

    public override bool Applies => archive.Written is not null;

    protected override (string[] Roots, Guid Owner) Place => archive.Written ?? throw new IOException("this instance is no longer primary");

    protected override List<string> FindDamage(IFileSystem files, BackupProof proof, CancellationToken cancel) =>
        [.. Place.Roots.SelectMany(root => new ArchiveScrub(files).FindDamage(Path.Combine(root, $"{Place.Owner:D}")))];
}
