using System.Globalization;
using Microsoft.Extensions.Logging;
using Picodata.Backup;
using Picodata.Cluster;
using Picodata.Core;
using Picodata.Storage;
using Picodata.Storage.Files;

namespace Picodata.Server;

/// <summary>The instance's side of going back to a mark, which <c>picodata recover</c> orders before it begins a new cluster.</summary>
internal sealed class RewindDesk(InstanceContext here, Membership member, InstanceRows rows, RecoveryDesk recovery, InstanceAudit news)
{
    private static readonly byte[] Nil = [0xc0];

    /// <summary>Takes the rows back, and closes the database.</summary>
    public static async Task RewindAsync(InstanceContext here, Database database, RewindChoice choice, CancellationToken stop)
    {
        // The next start finds that the rows end before this position, and does not trust them.
        long boots = LastPosition.Read(here.Files.Disk, here.Files.Directory)?.Boots ?? 0;
        new LastPosition(database.InstanceUuid, boots, InstanceRows.End(database), IsStopped: false)
            .Write(here.Files.Disk, here.Files.Directory, isDurable: true);
        await DirectoryRewind.RunAsync(here.Files.Environment, database, choice.Lsn, choice.Mark, stop);
    }

    public async ValueTask<ReadOnlyMemory<byte>> TellMarkAsync(ReadOnlyMemory<byte> arguments, CancellationToken cancel)
    {
        MarkQuestion question = MarkQuestion.Decode(arguments.Span);
        ClusterMark? last = rows.Data?.Database.LastMark() ?? rows.OldRows?.LastMark;
        ClusterMark? found = last is null || question.IsReached(last)
            ? last
            : await ReadAsync(log => log.Marks().FirstOrDefault(question.IsReached), cancel);
        return found?.ToRow() ?? Nil;
    }

    public async ValueTask<ReadOnlyMemory<byte>> TellCostAsync(ReadOnlyMemory<byte> arguments, CancellationToken cancel)
    {
        LaterCommits later = await LaterAsync(PlaceIn(RewindOrder.Decode(arguments.Span)), cancel);
        var answer = new MsgPackWriter();
        answer.WriteArrayHead(2);
        answer.WriteInt64(later.Commits);
        answer.WriteBoolean(later.Changes);
        return answer.ToArray();
    }

    public async ValueTask<ReadOnlyMemory<byte>> TakeOrderAsync(ReadOnlyMemory<byte> arguments, CancellationToken cancel)
    {
        RewindOrder order = RewindOrder.Decode(arguments.Span);
        LogPlace place = PlaceIn(order);
        await recovery.RequireLostAsync(order.Cluster, cancel);
        LaterCommits later = await LaterAsync(place, cancel);
        string lsn = place.Lsn.ToString(CultureInfo.InvariantCulture);
        here.Log.LogWarning("the operator rolls the data back to the mark at LSN {Lsn}: {Commits} commits are dropped", lsn, later.Commits);
        news.TellMember(
            "give_up_rows", AuditSeverity.High, member.Self,
            $"`{member.Self.Name}` rolls back to a mark, and drops its commits after LSN {lsn}",
            ("replicaset", member.Self.ReplicasetName), ("last_lsn", lsn), ("term", place.Term.ToString(CultureInfo.InvariantCulture)));
        recovery.BeginAnew(new RecoveryChoice(false, false) { Rewind = new RewindChoice(place.Lsn, member.IsHome ? order.Mark : null) });
        return Nil;
    }

    private LogPlace PlaceIn(RewindOrder order) => order.PlaceOf(member.Self.ReplicasetName, member.Model.DataReplicaset)
        ?? throw new PeerException(PeerFailure.Refused, $"the mark does not name replicaset {member.Self.ReplicasetName}");

    private async Task<LaterCommits> LaterAsync(LogPlace place, CancellationToken cancel)
    {
        int component = rows.Data?.Database.LogComponent ?? rows.OldRows?.Component
            ?? throw new PeerException(PeerFailure.Refused, "its rows are not open yet");
        return await ReadAsync(log => log.After(component, place.Lsn), cancel)
            ?? throw new PeerException(PeerFailure.Refused, $"its directory has no snapshot from before the mark, LSN {place.Lsn}");
    }

    private async Task<T> ReadAsync<T>(Func<DirectoryLog, T> read, CancellationToken cancel)
    {
        try
        {
            return await Task.Run(() => read(new DirectoryLog(here.Files.Disk, here.Files.Directory, cancel)), cancel);
        }
        catch (Exception unreadable) when (unreadable is CorruptionException or IOException)
        {
            throw new PeerException(PeerFailure.Refused, unreadable.Message);
        }
    }
}
