using Microsoft.Extensions.Logging;
using Picodata.Core;
using Picodata.Replication;

namespace Picodata.Server;

/// <summary>
/// Reading where the client is (docs/internals/global-rows.md): all rows on replicas of the home, global rows on the instances of others.
/// </summary>
internal sealed class GlobalRows(InstanceContext here, Membership member, InstanceRows rows, SqlInRole sql)
{
    /// <summary>Asked of the primary of another replicaset than the home: answers when its global rows are as new as all that was acknowledged before.</summary>
    public const string CurrentProcedure = ".proc_global_rows_current";

    private GlobalFollower? global;

    /// <summary>LSN of the home up to which its global rows are here; 0 where nobody follows them.</summary>
    public long HomeLsn => global?.HomeLsn ?? 0;

    /// <summary>On a replica of another replicaset than the home: its primary brings the global rows up to date, then the replica follows.</summary>
    public async ValueTask WaitOnReplicaAsync(ReplicationNode node, CancellationToken cancel)
    {
        using var limit = CancellationTokenSource.CreateLinkedTokenSource(cancel);
        limit.CancelAfter(TimeSpan.FromSeconds(6));
        string reason = $"replicaset {member.Self.ReplicasetName} has no primary";
        try
        {
            if (member.PrimaryAddress(_ => member.Self.ReplicasetName) is { } address)
            {
                await here.Network.CallAsync(address, CurrentProcedure, new byte[] { 0xc0 }, limit.Token);
                await node.WaitCurrentAsync(cancel);
                return;
            }
        }
        catch (Exception silent) when (silent is PeerException or OperationCanceledException && !cancel.IsCancellationRequested)
        {
            reason = silent.Message;
        }

        throw new DbException(
            SqlStates.ConnectionFailure, $"it is not known whether the rows here are current: {reason}",
            hint: "`picodata status` shows whether there is a primary; connect with read_preference = any to read this instance's rows, which may be stale");
    }

    public async ValueTask<ReadOnlyMemory<byte>> AnswerCurrentAsync(ReadOnlyMemory<byte> arguments, CancellationToken cancel)
    {
        try
        {
            await Follower().WaitCurrentAsync(cancel);
            return arguments;
        }
        catch (DbException unknown)
        {
            throw new PeerException(PeerFailure.Refused, unknown.Message);
        }
    }

    /// <summary>Follows the home's global rows.</summary>
    public GlobalFollower Follower()
    {
        if (global is null)
        {
            var made = new GlobalFollower(here.Network, member.Self.Name, member.Identity.ClusterUuid, sql.Refresh, here.Time, here.Loggers.CreateLogger("Replication"));
            Interlocked.CompareExchange(ref global, made, null);
        }

        return global;
    }

    /// <summary>While this instance is primary of another replicaset than the home: keeps a stream to the home's primary.</summary>
    public async Task FollowAsync(CancellationToken cancel)
    {
        string told = "";
        while (true)
        {
            Task next = here.Changes.Next;
            if (!member.IsHome && member.HomePrimaryAddress() is { } home && rows.Data is { Node.Role: ReplicationRole.Primary } path)
            {
                try
                {
                    await FollowWhilePrimaryAsync(path.Node, home, cancel);
                }
                catch (Exception ended) when (!cancel.IsCancellationRequested)
                {
                    // the root of the following: whatever it was, the rows stay as they are, and the stream is opened anew
                    if (ended.Message != told)
                    {
                        here.Log.LogInformation("global tables are not being replicated from {Home} right now: {Reason}", home, told = ended.Message);
                    }
                }
            }

            await here.UntilAsync(next, member.IsHome ? here.Time.UntilTick(InstanceRows.CalmInterval) : rows.UntilLook(), cancel);
        }
    }

    public Task ServeAsync(ReadOnlyMemory<byte> opening, Stream stream, CancellationToken cancel) =>
        rows.Data is { } path && member.IsHome
            ? path.Node.ServeGlobalAsync(opening, stream, cancel)
            : throw new PeerException(PeerFailure.Refused, "the instance is not in the home replicaset");

    /// <summary>A primary that is cut off from its cluster does not learn that it was deposed, and would keep the stream alive.</summary>
    private async Task FollowWhilePrimaryAsync(ReplicationNode node, string home, CancellationToken cancel)
    {
        using var ending = CancellationTokenSource.CreateLinkedTokenSource(cancel);
        Task following = node.FollowGlobalAsync(Follower(), home, ending.Token);
        bool GoesOn() => !following.IsCompleted && (member.HomePrimaryAddress() ?? home) == home;
        for (Task next = here.Changes.Next; GoesOn(); next = here.Changes.Next)
        {
            await Task.WhenAny(next, following);
        }

        await ending.CancelAsync();
        await following;
    }
}
