namespace Picodata.Sql;

/// <summary>Counts the memory of all listeners' queues. A notification counts once, however many queues hold it. Thread-safe.</summary>
internal sealed class NotificationBacklog
{
    /// <summary>A reference in a queue that may be half empty.</summary>
    private const int BytesOfPlace = 16;

    private long bytes;

    public long Bytes => Volatile.Read(ref bytes);

    /// <summary>A notification that the queues of its listeners share.</summary>
    public sealed class Entry(NotificationBacklog backlog, Notification notification)
    {
        private int holders;

        public Notification Notification => notification;

        public void Hold() =>
            Interlocked.Add(ref backlog.bytes, BytesOfPlace + (Interlocked.Increment(ref holders) == 1 ? notification.Bytes : 0));

        public void Release() =>
            Interlocked.Add(ref backlog.bytes, -BytesOfPlace - (Interlocked.Decrement(ref holders) == 0 ? notification.Bytes : 0));
    }
}
