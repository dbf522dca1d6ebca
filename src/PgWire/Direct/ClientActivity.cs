using System.Collections.Concurrent;
using Picodata.Sql;

namespace Picodata.PgWire;

/// <summary>One client's direct work, as administrators see it. The client's flow changes it, and any thread may read it.</summary>
/// <param name="listed">Has the clients of this instance that have tried a direct statement.</param>
internal sealed class ClientActivity(ConcurrentDictionary<ClientActivity, bool> listed, TimeProvider time) : IDisposable
{
    private const int RandomBits = 21;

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

    /// <summary>Notes a new round. Returns its <see cref="RoundTerms.LockTicket"/>, which is that of its block if it has one.</summary>
    public long Begin(long sessionKey, string sql)
    {
        isListed = isListed || listed.TryAdd(this, true);
        DateTimeOffset now = time.GetUtcNow();
        long ticket = shown is { BlockStartedAt: not null } open ? open.LockTicket : TicketAt(now);
        Shown = new DirectActivity(sessionKey, sql, now)
        {
            LockTicket = ticket,
            BlockStartedAt = shown?.BlockStartedAt,
            Replicaset = shown?.Replicaset,
        };
        return ticket;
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
        BlockStartedAt = block?.StartedAt,
        IsFailed = block is { IsFailed: true },
    };

    /// <summary>Forgets a round that has only prepared a named statement. A session does not show these either.</summary>
    public void Restore(DirectActivity? before) => Shown = before;

    /// <summary>The session continues, and describes itself.</summary>
    public void Clear() => Shown = null;

    public void Dispose() => listed.TryRemove(this, out _);

    /// <summary>A younger transaction gets a lower ticket. Two that begin in the same millisecond differ by chance.</summary>
    private static long TicketAt(DateTimeOffset now) =>
        ~(((now.ToUnixTimeMilliseconds() << RandomBits) | Random.Shared.NextInt64(1L << RandomBits)) & long.MaxValue);
}
