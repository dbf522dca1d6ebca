using Microsoft.Extensions.Logging;
using Picodata.Cluster;
using Picodata.Core;

namespace Picodata.Server;

/// <summary>
/// While a start waits for its cluster, it looks about. When all directories of the cluster were put somewhere else, the cluster goes on by itself (<see cref="MovedCluster"/>). When others
/// have begun anew with this instance among them, it goes over to them. What it lacks for that it says in the log.
/// </summary>
internal sealed class MovedStart(InstanceContext here, Membership member, PeerLooks peers, NewBeginning beginning, RecoveryDesk desk)
{
    private static readonly TimeSpan Interval = TimeSpan.FromMilliseconds(500), WordsInterval = TimeSpan.FromSeconds(15);

    private string seen = "", said = "";
    private long saidAt;

    /// <summary>Looks about while something waits for the cluster; gives what that gives.</summary>
    public async Task WhileAsync(Task waiting, CancellationToken cancel)
    {
        bool hasEnded = false;
        while (!hasEnded && await Task.WhenAny(waiting, Task.Delay(Interval, here.Time, cancel)) != waiting)
        {
            hasEnded = !cancel.IsCancellationRequested && await LookAsync(cancel);
        }

        await waiting;
    }

    /// <summary>True when the instance begins anew.</summary>
    private async Task<bool> LookAsync(CancellationToken cancel)
    {
        ClusterModel model = member.Model;
        // also while a leader is known: it may be that of the new cluster, heard of over an old connection
        RecoveryVoice[] others = await Task.WhenAll(peers.Of(model, member.Self).Select(address => peers.AskAsync(address, cancel)));
        if (others.FirstOrDefault(voice => HasBegunAnew(voice, model.ClusterUuid)) is { } anew)
        {
            if (await beginning.FindSuccessorAsync(anew.Address, model, member.Self, cancel) is null)
            {
                member.GoneOver = anew.Address;
                return false;
            }

            desk.BeginAnew(new RecoveryChoice(false, false));
            return true;
        }

        if (member.Catalog.LeaderAddress is not null || !member.Directory.AreRowsOld || MovedCluster.Look([.. others, new RecoveryVoice(here.Config.IprotoAdvertise, await desk.SightAsync(cancel), null)]) is not { } moved)
        {
            return false;
        }

        if (moved.Begins?.Uuid != member.Self.Uuid)
        {
            Say(moved);
            return false;
        }

        Begin(moved);
        return true;
    }

    /// <summary>A connection that was made before it knew of the new cluster is answered, a later one refused.</summary>
    private static bool HasBegunAnew(RecoveryVoice voice, Guid cluster) =>
        voice.Silence?.Contains(RescueRules.GivenUp, StringComparison.Ordinal) == true || (voice.Sight is { } sight && RescueRules.Continues(sight.Model, cluster));

    private void Begin(MovedCluster moved)
    {
        here.Log.LogWarning("complete copies of all instances of cluster {Cluster} were found: they continue as a separate cluster, started by {Name}", moved.Cluster, member.Self.Name);
        desk.BeginAnew(new RecoveryChoice(false, false)
        {
            Rescue = new RescueOrder(moved.Cluster, IsChecked: true)
            {
                Kept = [.. moved.Kept.Select(sight => sight.Name)],
                Places = [.. moved.Kept.Select(sight => RescueRules.PlaceOf(sight.Uuid, sight.Place))],
            },
        });
    }

    private void Say(MovedCluster moved)
    {
        // others may just be starting: what is lacking is told when it has lacked at two looks
        bool isNews = moved.Lack.Length > 0 && moved.Lack == seen && (moved.Lack != said || here.Time.GetElapsedTime(saidAt) > WordsInterval);
        seen = moved.Lack;
        if (isNews)
        {
            (said, saidAt) = (moved.Lack, here.Time.GetTimestamp());
            here.Log.LogWarning(
                "this directory is a copy, and its cluster cannot start automatically: {Lack}. Start the missing instances. To see what may be lost without them, and how to continue: picodata recover --plan --peer {Address}",
                moved.Lack, here.Config.IprotoAdvertise);
        }
    }
}
