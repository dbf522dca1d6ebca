using Microsoft.Extensions.Logging;
using Picodata.Backup;
using Picodata.Core;

namespace Picodata.Server;

/// <summary>
/// Lets an instance without an <c>archive_dir</c> use the home's, if it sees that directory. Version 0.2.0 needed the setting at the
/// home only. The home does not offer a signed or encrypted archive, because the other instance may lack the keys.
/// </summary>
internal sealed class SharedArchive
{
    private const string Procedure = ".proc_shared_archive";

    private static readonly TimeSpan FirstPause = TimeSpan.FromMilliseconds(250), LongestPause = TimeSpan.FromSeconds(30);

    private readonly InstanceContext here;
    private readonly Membership member;
    private readonly HomeNote offer;

    public SharedArchive(InstanceContext here, Membership member)
    {
        (this.here, this.member) = (here, member);
        offer = new HomeNote(here, member, Procedure, _ => Task.FromResult(Offered()));
    }

    public void Serve() => offer.Serve();

    /// <summary>Asks until the home offers a directory in which this machine sees the cluster's archive. Null when cancelled.</summary>
    public async Task<string?> FindAsync(CancellationToken cancel)
    {
        try
        {
            for (TimeSpan pause = FirstPause; ; pause = pause * 2 < LongestPause ? pause * 2 : LongestPause)
            {
                if (member.AllKnowClusterRestores()
                    && await offer.AskAsync(cancel) is { Length: > 0 } directory
                    && await Task.Run(() => Sees(directory), cancel).WaitAsync(cancel))
                {
                    here.Log.LogInformation(
                        "this instance has no archive_dir, so it uses that of the home replicaset: {Directory}", directory);
                    return directory;
                }

                await here.Time.WaitAsync(pause, cancel);
            }
        }
        catch (OperationCanceledException) when (cancel.IsCancellationRequested)
        {
            return null;
        }
    }

    private bool Sees(string directory)
    {
        try
        {
            return here.Files.Disk.DirectoryExists(Path.Combine(directory, $"{member.Identity.ClusterUuid:D}"));
        }
        catch (Exception hidden) when (hidden is IOException or UnauthorizedAccessException)
        {
            return false;
        }
    }

    private string Offered() =>
        here.Config is { ArchiveDir: { } directory, BackupSigningKey: null, BackupEncryptionKey: null } && !BackupPath.IsInBucket(directory)
            ? directory
            : "";
}
