using Picodata.Storage;

namespace Picodata.Sharding;

/// <summary>The permits for direct statements that the home has given in one reign (docs/internals/direct.md). Thread-safe.</summary>
/// <param name="permitTime">As <see cref="CoordinatorEnvironment.PermitTime"/>.</param>
internal sealed class Permits(Database database, TimeProvider time, TimeSpan permitTime)
{
    private readonly Lock gate = new();
    private readonly List<GivenPermit> given = [];
    private readonly List<GivenPermit> inherited = [];
    private readonly Dictionary<uint, long> restingSince = [];
    private int recalls;
    private bool isClosed;

    /// <summary>Whether an owner may have a permit of this reign now.</summary>
    public bool AreOut
    {
        get
        {
            lock (gate)
            {
                given.RemoveAll(permit => permit.Ended.IsCompleted);
                return given.Count > 0;
            }
        }
    }

    /// <summary>An owner may have a permit of the reign before. It counts as given until its time has run out, or a fence has ended it.</summary>
    public void Inherit(IEnumerable<uint> tables, Task fenced)
    {
        if (permitTime == TimeSpan.Zero)
        {
            return;
        }

        var permit = new GivenPermit(database, time, PermitWire.AtHome(permitTime));
        foreach (uint table in tables)
        {
            permit.TryAdd(table);
        }

        lock (gate)
        {
            inherited.Add(permit);
        }

        _ = fenced.ContinueWith(_ => permit.End(), CancellationToken.None, TaskContinuationOptions.OnlyOnRanToCompletion, TaskScheduler.Default);
    }

    /// <summary>A new permit without tables; null while none may be given.</summary>
    public GivenPermit? TryGive(PermitHolder owner)
    {
        lock (gate)
        {
            if (isClosed || recalls > 0 || permitTime == TimeSpan.Zero)
            {
                return null;
            }

            given.RemoveAll(permit => permit.Ended.IsCompleted);
            given.Add(new GivenPermit(database, time, PermitWire.AtHome(permitTime)) { Owner = owner });
            return given[^1];
        }
    }

    /// <summary>An owner has a new primary, with a lease. Those before it can neither commit nor answer any more.</summary>
    public void EndThoseBefore(PermitHolder owner)
    {
        lock (gate)
        {
            given.FindAll(permit => permit.Owner.Replicaset == owner.Replicaset && permit.Owner.Term < owner.Term).ForEach(permit => permit.End());
        }
    }

    /// <summary>Somebody has waited for a permit of this table. It gets none for a while: the next would wait too.</summary>
    public void LetRest(uint spaceId)
    {
        lock (gate)
        {
            restingSince[spaceId] = time.GetTimestamp();
        }
    }

    public bool IsResting(uint spaceId)
    {
        lock (gate)
        {
            if (restingSince.TryGetValue(spaceId, out long since) && time.GetElapsedTime(since) < permitTime)
            {
                return true;
            }

            restingSince.Remove(spaceId);
            return false;
        }
    }

    /// <inheritdoc cref="Sql.IShards.RecallPermitsAsync"/>
    public async ValueTask<IDisposable> RecallAsync()
    {
        GivenPermit[] all;
        lock (gate)
        {
            recalls++;
            all = [.. given, .. inherited];
        }

        Array.ForEach(all, permit => permit.Recall());
        await Task.WhenAll(all.Select(permit => permit.Ended)).ConfigureAwait(false);
        return new Recalled(this);
    }

    /// <summary>The reign is over: the next one inherits what owners still have.</summary>
    public void Close()
    {
        lock (gate)
        {
            isClosed = true;
            given.Concat(inherited).ToList().ForEach(permit => permit.End());
        }
    }

    private sealed class Recalled(Permits permits) : IDisposable
    {
        private bool isOver;

        public void Dispose()
        {
            lock (permits.gate)
            {
                permits.recalls -= isOver ? 0 : 1;
                isOver = true;
            }
        }
    }
}
