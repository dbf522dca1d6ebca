using Picodata.Core;
using Picodata.Harness.Scheduling;
using Picodata.Storage;
using Picodata.Storage.Files;
using Picodata.Unit.Durability;
using Xunit;

namespace Picodata.ClusterUnit.Sharding;

/// <summary>
/// Clients of a <see cref="SpreadBank"/> that draw from two sequences at all owners, and set one of them ahead. No value comes twice.
/// Those of <see cref="Ordered"/> grow across the cluster. After a setval no lower value of <see cref="Cached"/> comes.
/// </summary>
internal sealed class SpreadSequences(SpreadBank bank)
{
    public const uint Ordered = 1, Cached = 2;
    public const int Cache = 20;

    private const int DrawsForOneSet = 30;

    private readonly Lock gate = new();
    private readonly HashSet<(uint, long)> given = [];

    /// <summary>By sequence: a draw that begins now must give more than this.</summary>
    private readonly long[] floors = new long[3];

    private long sets;

    public int Draws => given.Count;

    public static void Create(Transaction setup, int cache = Cache)
    {
        foreach (uint id in (uint[])[Ordered, Cached])
        {
            var row = new MsgPackWriter();
            row.WriteArrayHead(9);
            row.WriteUInt64(id);
            row.WriteUInt64(1);
            row.WriteString($"s{id}");
            Array.ForEach([1, 1, long.MaxValue, 1, id == Cached ? cache : 0], row.WriteInt64);
            row.WriteBoolean(false);
            setup.BeginStatement();
            TestTables.Done(setup.Insert(SystemSpaces.Sequence, row.ToArray()));
            setup.EndStatement();
        }
    }

    /// <param name="setsAhead">At most one client does.</param>
    public async Task WorkAsync(int seed, bool setsAhead, CancellationToken end)
    {
        var chance = new Random(seed);
        while (!end.IsCancellationRequested)
        {
            await (setsAhead && chance.Next(DrawsForOneSet) == 0
                ? SetAheadAsync()
                : DrawAsync(
                    bank.DirectAt(bank.AnyOwner(chance)), chance.Next(2) == 0 ? Ordered : Cached, Math.Max(1, chance.Next(-80, 40))));
            await Surroundings.DelayAsync(chance.Next(3));
        }
    }

    /// <summary>As a session does setval.</summary>
    public async Task SetAheadAsync()
    {
        long floor = ++sets * 1_000_000;
        try
        {
            bank.Home.SetSequenceValue(Cached, floor, isCalled: true);
            await bank.Home.WaitDurableAsync(bank.Home.AppliedLsn, CancellationToken.None);
        }
        catch (DbException)
        {
            return;
        }

        (await bank.Coordinator.AnnounceChangeAsync()).Dispose();
        Volatile.Write(ref floors[Cached], floor);
    }

    /// <summary>Returns the first value, or null when the owner leaves the draw to the home.</summary>
    public async Task<long?> DrawAsync(OwnerSessions place, uint sequence, int most = 1)
    {
        long floor = Volatile.Read(ref floors[sequence]);
        if (await place.DrawAsync(sequence, most) is not { Next: var first, Count: var count })
        {
            return null;
        }

        lock (gate)
        {
            Assert.InRange(count, 1, most);
            Assert.True(first > floor, $"sequence {sequence} has given {first} after {floor}");
            for (long value = first; value < first + count; value++)
            {
                Assert.True(given.Add((sequence, value)), $"sequence {sequence} has given {value} twice");
                floors[Ordered] = Math.Max(floors[Ordered], sequence == Ordered ? value : 0);
            }
        }

        return first;
    }
}
