using System.Text;
using Picodata.Core;
using Picodata.Sql.Commands;
using Picodata.Sql.Parsing;
using Picodata.Sql.SystemViews;

namespace Picodata.Sql;

/// <summary>Runs LISTEN, UNLISTEN and NOTIFY.</summary>
/// <param name="round">Null unless the session is a rented one.</param>
internal sealed class ChannelCommands(
    SqlEngine engine, SessionLogin login, SessionTransaction transaction, StatementFrame frame, RoundTransaction? round) : INotifier
{
    /// <summary>PostgreSQL's limits, in bytes of UTF-8.</summary>
    private const int LongestChannel = 63, LongestPayload = 7999;

    public string Run(Statement statement)
    {
        frame.Settle();

        // This begins the transaction, which must be ended even if it reads and writes nothing.
        transaction.Modes = transaction.Modes;
        switch (statement)
        {
            case ListenStatement listen:
                engine.RequirePrimary("LISTEN");
                transaction.Channels.Listen(ChannelOf(listen.Channel));
                return "LISTEN";
            case NotifyStatement notify:
                Notify(ChannelOf(notify.Channel), notify.Payload);
                return "NOTIFY";
            default:
                transaction.Channels.Unlisten(((UnlistenStatement)statement).Channel is { } name ? ChannelOf(name) : null);
                return "UNLISTEN";
        }
    }

    /// <summary>
    /// Sends a notification with the open transaction; 22023 for a bad channel or payload, 25006 where the session only reads copies.
    /// </summary>
    public void Notify(string channel, string payload)
    {
        string? fault = channel.Length == 0 ? "channel name cannot be empty"
            : Encoding.UTF8.GetByteCount(channel) > LongestChannel ? "channel name too long"
            : Encoding.UTF8.GetByteCount(payload) > LongestPayload ? "payload string too long"
            : null;
        if (fault is not null)
        {
            throw new DbException(SqlStates.InvalidParameterValue, fault);
        }

        if (round is null)
        {
            engine.RequirePrimary("NOTIFY");
        }

        transaction.Channels.Notify(new Notification(round?.Sender ?? login.ProcessId, channel, payload));
        round?.Admit(transaction.Channels.SentBytes);
    }

    /// <summary>PostgreSQL truncates a long identifier, and clients know the channel by the truncated name.</summary>
    private static string ChannelOf(string identifier)
    {
        System.Text.Unicode.Utf8.FromUtf16(identifier, stackalloc byte[LongestChannel], out int fitting, out _);
        return identifier[..fitting];
    }
}
