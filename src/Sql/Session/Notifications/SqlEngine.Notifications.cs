namespace Picodata.Sql;

public sealed partial class SqlEngine
{
    /// <summary>Takes the notifications of transactions that other instances commit.</summary>
    public DirectNotifications DirectNotifications { get; }

    internal NotificationHub Notifications { get; } = new();
}
