using Picodata.Core;

namespace Picodata.Sql;

/// <summary>
/// The pool of <see cref="RentedSession"/>s. They keep no client's state between rounds, so clients with one profile share them.
/// Thread-safe.
/// </summary>
public sealed class DirectSessions
{
    /// <summary>Sessions that wait for a round. With more, all are let go.</summary>
    private const int MostIdle = 512;

    /// <summary>The same for the prepared statements that they keep, which count in their users' memory.</summary>
    private const long MostIdleBytes = 8 << 20;

    private readonly Lock gate = new();
    private readonly SqlEngine engine;
    private readonly Dictionary<SessionProfile, Stack<RentedSession>> idle = [];
    private readonly TaskCompletionSource closed = new(TaskCreationOptions.RunContinuationsAsynchronously);
    private int idleCount;
    private long idleBytes;
    private int rented;
    private bool isClosing;

    internal DirectSessions(SqlEngine engine)
    {
        (this.engine, Stops) = (engine, new RoundStops(engine.Time));
        Notifications = new DirectNotifications(engine.Notifications, engine.Time, () => engine.Database.MayAnswer(0));
    }

    /// <summary>At the home: takes the notifications of the transactions that rented sessions commit anywhere.</summary>
    public DirectNotifications Notifications { get; }

    internal int RentedCount => Volatile.Read(ref rented);

    /// <summary>Ends rounds from outside.</summary>
    public RoundStops Stops { get; }

    /// <summary>A session for one round; null when the engine ends, or does not know the user or a setting.</summary>
    /// <param name="block">The client's open block; null for none.</param>
    public RentedSession? Rent(SessionProfile profile, BlockState? block)
    {
        RentedSession? session = Take(profile);
        if (session?.TryEnter(block) == false)
        {
            session.GiveBack();
            return null;
        }

        return session;
    }

    internal void GiveBack(SessionProfile profile, RentedSession session)
    {
        lock (gate)
        {
            if (idleCount >= MostIdle || idleBytes >= MostIdleBytes)
            {
                EndIdle();
            }

            if (!idle.TryGetValue(profile, out Stack<RentedSession>? same))
            {
                idle.Add(profile, same = []);
            }

            same.Push(session);
            (idleCount, idleBytes) = (idleCount + 1, idleBytes + session.KeptBytes);
            NoteLeft();
        }
    }

    /// <summary>Completes when no statement runs any more, and none will.</summary>
    internal async Task CloseAsync()
    {
        Stops.AddAll();
        lock (gate)
        {
            (isClosing, rented) = (true, rented + 1);
            NoteLeft();
        }

        await closed.Task.ConfigureAwait(false);
        lock (gate)
        {
            EndIdle();
        }
    }

    private RentedSession? Take(SessionProfile profile)
    {
        lock (gate)
        {
            if (isClosing)
            {
                return null;
            }

            rented++;
            if (idle.TryGetValue(profile, out Stack<RentedSession>? same) && same.TryPop(out RentedSession? kept))
            {
                (idleCount, idleBytes) = (idleCount - 1, idleBytes - kept.KeptBytes);
                return kept;
            }
        }

        RentedSession? made = null;
        try
        {
            return made = Open(profile);
        }
        finally
        {
            lock (gate)
            {
                if (made is null)
                {
                    NoteLeft();
                }
            }
        }
    }

    private RentedSession? Open(SessionProfile profile)
    {
        try
        {
            return engine.State.Users.Find(profile.Login) is { } user
                ? new(new SessionCore(engine, new(user.Name, profile.Database), user, profile.DatabaseOid, isRented: true), profile)
                : null;
        }
        catch (DbException)
        {
            return null; // a time zone that this machine does not have
        }
    }

    /// <summary>Under the lock.</summary>
    private void NoteLeft()
    {
        if (--rented == 0 && isClosing)
        {
            closed.TrySetResult();
        }
    }

    private void EndIdle()
    {
        foreach (RentedSession session in idle.Values.SelectMany(same => same))
        {
            session.Close();
        }

        idle.Clear();
        (idleCount, idleBytes) = (0, 0);
    }
}
