using Picodata.Core;
using Picodata.Sql.Functions;
using static Picodata.Sql.SystemViews.FunctionRegistration;

namespace Picodata.Sql.SystemViews;

/// <summary>Sends notifications with the open transaction of a session.</summary>
internal interface INotifier
{
    /// <summary>Runs pg_notify.</summary>
    void Notify(string channel, string payload);
}

/// <summary>The functions of LISTEN and NOTIFY.</summary>
internal static class NotificationFunctions
{
    public static void Register()
    {
        Add("pg_notify", SqlType.Void, [SqlType.Text, SqlType.Text], (arguments, context) =>
        {
            context.Feature<INotifier>()
                .Notify(arguments[0].IsNull ? "" : arguments[0].AsText, arguments[1].IsNull ? "" : arguments[1].AsText);
            return Datum.Text("");
        }, Volatility.Volatile, strict: false);
        AddSet("pg_listening_channels", [], [("pg_listening_channels", SqlType.Text)], (_, context) =>
            [.. context.System().ListeningChannels.Select(channel => new[] { Datum.Text(channel) })]);
        Add("pg_notification_queue_usage", SqlType.Float8, [], (_, context) => Datum.Double(context.System().NotificationQueueUsage), Volatility.Volatile);
    }
}
