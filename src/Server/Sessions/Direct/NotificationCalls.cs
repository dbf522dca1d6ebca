using Picodata.Core;
using Picodata.Sql;
using Picodata.Storage.Files;

namespace Picodata.Server;

/// <summary>
/// Both ends of the call that takes notifications to the home's <see cref="DirectNotifications"/>. Its arguments are one array: the
/// batch's id, its database, the outcome (open for a reservation), the number of notifications, and the values of each.
/// </summary>
internal sealed class NotificationCalls(InstanceContext here, Membership member, SqlInRole sql) : INotificationCourier
{
    public const string Procedure = ".proc_direct_notify";

    /// <summary>An outcome is told for longer than a failover of the home takes.</summary>
    private const int MostTries = 20;

    private TimeSpan Limit => SpreadRows.FailoverTimeOf(member) / 2;

    /// <summary>Answers the call.</summary>
    /// <param name="desk">Null unless this instance is the home's primary.</param>
    public static ReadOnlyMemory<byte> Answer(DirectNotifications? desk, ReadOnlySpan<byte> arguments)
    {
        var reader = new MsgPackReader(arguments);
        reader.ReadArrayHead();
        (Guid id, uint database, CommitOutcome outcome) =
            (new Guid(reader.ReadBinary()), reader.ReadUInt32(), (CommitOutcome)reader.ReadInt64());
        return TryTellHere(desk, new DirectBatch(id, database, DirectValues.ReadNotifications(ref reader)), outcome)
            ? new byte[] { 0xC3 }
            : throw new PeerException(PeerFailure.Refused, "the instance is not the primary of the home replicaset");
    }

    public ValueTask<bool> TryReserveAsync(DirectBatch batch) => TryTellAsync(batch, CommitOutcome.Open);

    public async ValueTask SettleAsync(DirectBatch batch, CommitOutcome outcome)
    {
        // The commit may have ended on the log's thread.
        await PoolThread.Reach;
        if (!await TryTellAsync(batch, outcome).ConfigureAwait(false))
        {
            _ = InsistAsync(batch, outcome);
        }
    }

    private static bool TryTellHere(DirectNotifications? desk, DirectBatch batch, CommitOutcome outcome) =>
        desk is not null && (outcome == CommitOutcome.Open ? desk.TryReserve(batch) : desk.TrySettle(batch, outcome));

    private async Task InsistAsync(DirectBatch batch, CommitOutcome outcome)
    {
        int tries = 1;
        do
        {
            await here.Time.WaitAsync(Limit, CancellationToken.None).ConfigureAwait(false);
        }
        while (!await TryTellAsync(batch, outcome).ConfigureAwait(false) && ++tries < MostTries);
    }

    private async ValueTask<bool> TryTellAsync(DirectBatch batch, CommitOutcome outcome)
    {
        if (member.HomePrimaryAddress() is not { } address)
        {
            return TryTellHere(sql.Notifications, batch, outcome);
        }

        var arguments = new MsgPackWriter();
        arguments.WriteArrayHead(4 + (3 * batch.Notifications.Count));
        arguments.WriteBinary(batch.Id.ToByteArray());
        arguments.WriteUInt64(batch.Database);
        arguments.WriteInt64((long)outcome);
        arguments.WriteNotifications(batch.Notifications);
        try
        {
            using TimeLimit limit = here.Time.Limit(Limit, CancellationToken.None);
            await here.Network.CallAsync(address, Procedure, arguments.WrittenMemory, limit.Token).ConfigureAwait(false);
            return true;
        }
        catch (Exception lost) when (PeerException.IsLoss(lost))
        {
            return false;
        }
    }
}
