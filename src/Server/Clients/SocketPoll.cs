// The threads that poll clients' sockets, and run what waits for them.
//
// Most statements take less time than it takes to wake another thread. So a session runs where its bytes arrive, and
// leaves for the pool before anything that is not brief. That is for speed. These invariants do not depend on it:
//
// 1. Nothing that is ready waits for a held thread. All share one set. A thread takes several events at once only while all others are
//    busy, and leaves the further ones in a queue that all share too.
// 2. The relief rule: a thread that is at the same event when the watch looks again is relieved. Another one polls in its place.
// 3. Only clients' sockets are here, and the streams that carry their statements to other instances. Heartbeats, Raft and the log's way to replicas use the runtime's sockets and the pool.
// 4. Work that was put off runs before any polling thread sleeps or ends, and after a few events at the latest.
using System.Collections.Concurrent;
using Picodata.Core;

namespace Picodata.Server;

/// <summary>A socket of <see cref="SocketPoll"/>.</summary>
internal interface IPolledSocket
{
    /// <summary>On a polling thread: who waits for these events of <see cref="Epoll"/> goes on right here.</summary>
    void Tell(uint events);
}

/// <summary>Tells sockets of their events. Lives as long as the process, as the runtime's own polling threads do.</summary>
internal sealed unsafe class SocketPoll
{
    /// <summary>A thread that is held is relieved after one to two such pauses.</summary>
    private const int WatchMilliseconds = 2;

    /// <summary>Looks without any event, after which the watch sleeps until there is one.</summary>
    private const int QuietLooks = 10;

    /// <summary>More threads would only wait for each other at the engine's gate.</summary>
    private const int MostThreads = 16;

    /// <summary>A thread runs the work that was put off after so many events, although more are ready.</summary>
    private const int MostEventsFirst = 8;

    /// <summary>Events that one call of the system gives at most.</summary>
    private const int MostTaken = 8;

    /// <summary>Null on all but polling threads.</summary>
    [ThreadStatic]
    private static Turn? current;

    private readonly ConcurrentQueue<Action> putOff = new();
    private readonly ConcurrentQueue<(uint Events, long Number)> taken = new();
    private readonly int set = Epoll.Create();
    private readonly ConcurrentDictionary<long, IPolledSocket> connections = new();
    private readonly Turn[] turns = new Turn[Math.Min(Environment.ProcessorCount, MostThreads)];
    private readonly WaitingThreads threads = new("picodata client", int.MaxValue);
    private readonly AutoResetEvent awake = new(false);
    private long lastNumber;
    private int isWatchAsleep;

    /// <summary>The threads that are asking the system for events.</summary>
    private int asking;

    private SocketPoll()
    {
        for (int i = 0; i < turns.Length; i++)
        {
            Begin(turns[i] = new Turn());
        }

        new Thread(Watch) { IsBackground = true, Name = "picodata watch" }.UnsafeStart();
    }

    public static SocketPoll Shared { get; } = new();

    /// <summary>Runs brief work when no more events are ready. On any other thread than a polling one it runs at once.</summary>
    public static void RunSoon(Action work)
    {
        if (current is null)
        {
            work();
            return;
        }

        Shared.putOff.Enqueue(work);

        // The successor of this thread may be asleep already.
        if (current.IsOver)
        {
            Shared.RunPutOff();
        }
    }

    /// <summary>A number that no other connection has had.</summary>
    public long NextNumber() => Interlocked.Increment(ref lastNumber);

    /// <summary>From here on the connection hears of its events. <see cref="IOException"/> when the system has no room for that.</summary>
    public void Add(long number, IPolledSocket connection, int socket)
    {
        connections[number] = connection;
        try
        {
            Epoll.Watch(set, socket, Epoll.Readable | Epoll.Writable | Epoll.PeerClosed | Epoll.EdgeTriggered, number);
        }
        catch (IOException)
        {
            Remove(number);
            throw;
        }
    }

    /// <summary>An event that is on its way finds nobody. Closing the socket takes it out of the set.</summary>
    public void Remove(long number) => connections.TryRemove(number, out _);

    /// <summary>As <see cref="Remove(long)"/>, for a socket that stays open.</summary>
    public void Remove(long number, int socket)
    {
        Epoll.Forget(set, socket);
        Remove(number);
    }

    private void Begin(Turn turn) => threads.Run(() => Poll(turn));

    private void Poll(Turn turn)
    {
        PollingThread.Enter();
        byte* place = stackalloc byte[MostTaken * Epoll.EventSize];
        current = turn;
        for (int eventsFirst = 0; !turn.IsOver;)
        {
            eventsFirst = putOff.IsEmpty ? 0 : eventsFirst + 1;
            (uint, long)? next = eventsFirst > MostEventsFirst ? null : Take(turn, place, sleeps: eventsFirst == 0);
            Interlocked.Increment(ref turn.Steps);
            if (Volatile.Read(ref isWatchAsleep) != 0 && Interlocked.Exchange(ref isWatchAsleep, 0) != 0)
            {
                awake.Set();
            }

            if (next is { } ready)
            {
                Tell(ready);
            }
            else
            {
                eventsFirst = 0;
                RunPutOff();
            }

            Interlocked.Increment(ref turn.Steps);
        }

        RunPutOff();
    }

    /// <summary>Null when no event is ready.</summary>
    private (uint Events, long Number)? Take(Turn turn, byte* place, bool sleeps)
    {
        if (taken.TryDequeue(out (uint, long) earlier))
        {
            return earlier;
        }

        int count = Epoll.Wait(set, place, most: Interlocked.Increment(ref asking) == 1 ? MostTaken : 1, sleeps);
        Interlocked.Decrement(ref asking);
        for (int i = 1; i < count; i++)
        {
            taken.Enqueue(Epoll.EventAt(place, i));
        }

        // The successor of this thread may be asleep already.
        while (turn.IsOver && taken.TryDequeue(out (uint, long) left))
        {
            ThreadPool.UnsafeQueueUserWorkItem(Tell, left, preferLocal: false);
        }

        return count == 0 ? null : Epoll.EventAt(place, 0);
    }

    private void Tell((uint Events, long Number) ready)
    {
        if (connections.TryGetValue(ready.Number, out IPolledSocket? connection))
        {
            connection.Tell(ready.Events);
        }
    }

    private void RunPutOff()
    {
        while (putOff.TryDequeue(out Action? work))
        {
            work();
        }
    }

    private void Watch()
    {
        for (int quiet = 0; ; quiet = RelieveHeld() ? 0 : quiet + 1)
        {
            if (quiet >= QuietLooks)
            {
                // an event that begins behind this look finds the mark
                Interlocked.Exchange(ref isWatchAsleep, 1);
                if (!turns.Any(turn => Volatile.Read(ref turn.Steps) != turn.SeenSteps))
                {
                    awake.WaitOne();
                }

                quiet = 0;
            }

            Thread.Sleep(WatchMilliseconds);
        }
    }

    /// <summary>False when no thread had anything to do since the last look.</summary>
    private bool RelieveHeld()
    {
        bool hadWork = false;
        for (int i = 0; i < turns.Length; i++)
        {
            Turn turn = turns[i];
            int steps = Volatile.Read(ref turn.Steps);
            bool isAtWork = int.IsOddInteger(steps);
            hadWork |= isAtWork || steps != turn.SeenSteps;
            if (isAtWork && steps == turn.SeenSteps)
            {
                Relieve(i);
            }

            turn.SeenSteps = steps;
        }

        return hadWork;
    }

    /// <summary>If the system gives no more threads, the held one takes the next turn when it is free.</summary>
    private void Relieve(int place)
    {
        turns[place].IsOver = true;
        Begin(turns[place] = new Turn());
    }

    /// <summary>One thread's time as a polling thread.</summary>
    private sealed class Turn
    {
        /// <summary>Events begun plus events ended: odd while it is at one.</summary>
        public int Steps;

        /// <summary>What the watch saw last.</summary>
        public int SeenSteps;

        public volatile bool IsOver;
    }
}
