namespace Picodata.Sql;

public sealed partial class SqlEngine
{
    internal NotificationHub Notifications { get; } = new();
}
