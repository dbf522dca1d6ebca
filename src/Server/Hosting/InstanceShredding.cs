using Microsoft.Extensions.Logging;
using Picodata.Backup;
using Picodata.Core;

namespace Picodata.Server;

/// <summary>
/// Turns shredding on for an instance (docs/operate/shredding.md).
///
/// 1. The cluster's parameter <c>shredding</c> decides. The marker in the working directory remembers it for the next start.
/// 2. Until a new instance knows that parameter, its own configuration decides. That covers the first copy of the rows.
/// 3. A marker that was there before the start is never removed.
/// </summary>
internal sealed class InstanceShredding(InstanceContext here)
{
    private static readonly TimeSpan LookInterval = TimeSpan.FromMilliseconds(100);

    private bool isProvisional;

    private string Directory => here.Config.InstanceDir;

    private IEnumerable<string> OtherDirectories =>
        here.Config.BackupPlaces.Where(place => !BackupPath.IsInBucket(place));

    /// <summary>Call it before recovery, which removes unfinished files.</summary>
    public void Begin()
    {
        (Shredder.IsInBackground, Shredder.Listener) = (true, Tell);
        isProvisional = here.Config.Shredding && !here.Files.HasData && !Shredder.IsMarked(Directory);
        if (isProvisional || Shredder.IsMarked(Directory))
        {
            Shredder.Mark(Directory);
            Shredder.Resume(Directory);
        }
    }

    /// <param name="ofCluster">The cluster's parameter; null while this instance does not know it.</param>
    public async Task FollowAsync(Func<bool?> ofCluster, CancellationToken cancel)
    {
        if (!isProvisional && Shredder.IsMarked(Directory))
        {
            CoverAll();
            return;
        }

        bool? isOn;
        while ((isOn = ofCluster()) is null)
        {
            await here.UntilAsync(here.Changes.Next, LookInterval, cancel);
        }

        if (isOn.Value)
        {
            CoverAll();
        }
        else if (here.Config.Shredding)
        {
            here.Log.LogWarning(
                "`cluster.shredding` is ignored: the cluster was created without it; to shred the files of this instance, create the "
                + "file {Marker} in {Directory} and restart", Shredder.Marker, Directory);
            if (isProvisional)
            {
                File.Delete(Path.Combine(Directory, Shredder.Marker));
            }
        }
    }

    private void CoverAll()
    {
        Shredder.Cover([Directory, .. OtherDirectories]);
        Shredder.Resume(Directory);
        here.Log.LogInformation("shredding is on: removed files are overwritten");
        foreach (string other in OtherDirectories)
        {
            // The directory may be on a network disk that does not answer.
            _ = Task.Run(() => Shredder.Resume(other));
        }
    }

    private void Tell(AuditEvent what)
    {
        here.Audit.Tell(what);
        ShredQueue.WarnOfFailure(what, here.Log);
    }
}
