using Picodata.Harness;
using Picodata.PgWire;
using Picodata.Sql;

namespace Picodata.Unit.Drivers;

/// <summary>Owners that answer from a script. Replicaset a has all buckets.</summary>
internal sealed class ScriptedOwners(DirectSessions sessions) : IDirectPlaces
{
    public Queue<DirectReply> Replies { get; } = [];

    public List<(string To, DirectRequest Request)> Requests { get; } = [];

    /// <summary>Gets each round before its reply.</summary>
    public Action<DirectRequest>? Runs { get; set; }

    public bool MaySpread => true;

    public bool IsSpread => true;

    public TimeSpan BlockTime => TimeSpan.FromMilliseconds(100);

    public ManualTime Clock { get; } = new();

    public TimeProvider Time => field ??= new WithTimestamps(Clock);

    public IEnumerable<(string To, PartAction Action, int Kept)> Actions => Requests
        .Select(sent => (sent.To, sent.Request.Action, sent.Request.KeptStatements)).Where(sent => sent.Action != PartAction.None);

    public DirectSessions Sessions => sessions;

    public bool IsTrusted { get; set; } = true;

    public IDirectRows? OwnRows => null;

    public IDirectRows? ReplicaRows => null;

    public DirectOwner? Nearest { get; set; }

    public DirectOwner? Home => null;

    public DirectOwner OwnerOf(SpreadTable table, int bucket, KeyFinder finder) => Find("a");

    public DirectOwner CoordinatorOf(string tier, bool prefersHome) => Find("a");

    public DirectOwner? PrimaryOf(string replicaset) => null;

    public DirectOwner Find(string replicaset) => new(replicaset, replicaset);

    public DirectOwner? ReplicaOf(SpreadTable table, int bucket, Reader reader) => null;

    public ValueTask<DirectReply> SendAsync(string address, DirectRequest request)
    {
        Requests.Add((address, request));
        Replies.TryDequeue(out DirectReply reply);
        (request.Action == PartAction.None ? Runs : null)?.Invoke(request);
        return new(reply);
    }

    private sealed class WithTimestamps(ManualTime clock) : TimeProvider
    {
        public override long TimestampFrequency => TimeSpan.TicksPerSecond;

        public override long GetTimestamp() => clock.GetUtcNow().UtcTicks;

        public override ITimer CreateTimer(TimerCallback callback, object? state, TimeSpan dueTime, TimeSpan period) =>
            clock.CreateTimer(callback, state, dueTime, period);
    }
}
