using System.Collections.Concurrent;
using Picodata.Sql;

namespace Picodata.PgWire;

/// <summary>One client's direct work, as administrators see it. The client's flow changes it, and any thread may read it.</summary>
/// <param name="listed">Has the clients of this instance that have tried a direct statement.</param>
internal sealed class ClientActivity(ConcurrentDictionary<ClientActivity, bool> listed, TimeProvider time) : IDisposable
{
    private readonly Lock gate = new();
    private DirectActivity? shown;
    private bool isListed;

    /// <summary>Null when the session has run the client's last statement.</summary>
    public DirectActivity? Shown
    {
        get
        {
            lock (gate)
            {
                return shown;
            }
        }

        private set
        {
            lock (gate)
            {
                shown = value;
            }
        }
    }

    public void Begin(long sessionKey, string sql)
    {
        isListed = isListed || listed.TryAdd(this, true);
        Shown = new DirectActivity(sessionKey, sql, time.GetUtcNow()) { Block = shown?.Block, Replicaset = shown?.Replicaset };
    }

    /// <summary>Notes where the running round goes, also in its span.</summary>
    public void NoteOwner(DirectOwner owner)
    {
        Shown = shown!.Value with { Replicaset = owner.Replicaset };
        DirectSpans.NoteOwner(owner);
    }

    /// <param name="block">The block that is open now; null for none.</param>
    public void End(BlockState? block) => Shown = shown!.Value with
    {
        EndedAt = time.GetUtcNow(),
        Block = block is null ? null : (block.Id, block.StartedAt),
        IsFailed = block is { IsFailed: true },
    };

    /// <summary>Forgets a round that has only prepared a named statement. A session does not show these either.</summary>
    public void Restore(DirectActivity? before) => Shown = before;

    /// <summary>The session continues, and describes itself.</summary>
    public void Clear() => Shown = null;

    public void Dispose() => listed.TryRemove(this, out _);
}
