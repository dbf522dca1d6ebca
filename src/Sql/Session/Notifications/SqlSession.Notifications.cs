using System.Text;
using Picodata.Core;
using Picodata.Sql.Parsing;

namespace Picodata.Sql;

/// <summary>LISTEN, UNLISTEN and NOTIFY.</summary>
public sealed partial class SqlSession
{
    /// <summary>PostgreSQL's limits, in bytes of UTF-8.</summary>
    private const int LongestChannel = 63, LongestPayload = 7999;

    /// <inheritdoc/>
    public Task? NotificationsArrive => transaction.HasBegun ? null : Channels.Arrival;

    private SessionChannels Channels => transaction.Channels;

    internal IEnumerable<string> ListeningChannels => Channels.Names;

    internal double NotificationQueueUsage => engine.Notifications.Usage;

    /// <inheritdoc/>
    public IReadOnlyList<Notification> TakeNotifications() => transaction.HasBegun ? [] : Channels.Take();

    /// <summary>Sends a notification with the open transaction; 22023 for a bad channel or payload, 25006 where the session only reads copies.</summary>
    internal void Notify(string channel, string payload)
    {
        string? fault = channel.Length == 0 ? "channel name cannot be empty"
            : Encoding.UTF8.GetByteCount(channel) > LongestChannel ? "channel name too long"
            : Encoding.UTF8.GetByteCount(payload) > LongestPayload ? "payload string too long"
            : null;
        if (fault is not null)
        {
            throw new DbException(SqlStates.InvalidParameterValue, fault);
        }

        RequirePrimary("NOTIFY");
        Channels.Notify(new Notification(ProcessId, channel, payload));
    }

    private string RunChannelStatement(Statement statement)
    {
        SettleRunning();

        // the transaction has to be ended, though it may read and write nothing
        transaction.Modes = transaction.Modes;
        switch (statement)
        {
            case ListenStatement listen:
                RequirePrimary("LISTEN");
                Channels.Listen(ChannelOf(listen.Channel));
                return "LISTEN";
            case NotifyStatement notify:
                Notify(ChannelOf(notify.Channel), notify.Payload);
                return "NOTIFY";
            default:
                Channels.Unlisten(((UnlistenStatement)statement).Channel is { } name ? ChannelOf(name) : null);
                return "UNLISTEN";
        }
    }

    /// <summary>PostgreSQL cuts a long identifier, and clients know their channel by what is left.</summary>
    private static string ChannelOf(string identifier)
    {
        System.Text.Unicode.Utf8.FromUtf16(identifier, stackalloc byte[LongestChannel], out int fitting, out _);
        return identifier[..fitting];
    }

    private void RequirePrimary(string command)
    {
        if (engine.IsStandby)
        {
            throw new DbException(SqlStates.ReadOnlySqlTransaction, $"cannot execute {command} with \"forward = off\" on this instance", hint: StandbySession.Hint);
        }
    }

    /// <summary>Commits the transaction, with what it has said on channels.</summary>
    private ValueTask CommitWithChannelsAsync() => Channels.Mark == 0
        ? transaction.CommitAsync()
        : Channels.CommitAsync(DatabaseOid, transaction.CommitAsync, transaction.WaitDurableAsync);
}
