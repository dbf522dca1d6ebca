using Picodata.Core;
using Picodata.Harness.Scheduling;
using Picodata.Storage;
using Picodata.Storage.Files;
using Picodata.Unit.Durability;
using Xunit;

namespace Picodata.ClusterUnit.Sharding;

/// <summary>
/// Clients of a <see cref="SpreadBank"/> that raise a counter in a global row, and read the owners' copies of it. A direct statement sees
/// every value that was acknowledged before its view opened. The row is in <c>_schema</c>, because the bank has no SQL catalog.
/// </summary>
internal sealed class SpreadCopies(SpreadBank bank)
{
    private const string Key = "counter";

    private long written, acknowledged;
    private int reads;

    /// <summary>Those that have seen a value.</summary>
    public int Reads => reads;

    /// <param name="writes">At most one client does.</param>
    public async Task WorkAsync(int seed, bool writes, CancellationToken end)
    {
        var chance = new Random(seed);
        while (!end.IsCancellationRequested)
        {
            int pause = chance.Next(4);
            await (writes ? RaiseAsync() : ReadAsync(bank.DirectAt(bank.AnyOwner(chance)), () => Surroundings.DelayAsync(pause)));
            await Surroundings.DelayAsync(chance.Next(writes ? 12 : 2));
        }
    }

    /// <summary>As a session commits a write of a global table.</summary>
    public async Task RaiseAsync()
    {
        long value = ++written;
        using Transaction transaction = bank.Home.BeginTransaction(IsolationLevel.ReadCommitted, readOnly: false);
        try
        {
            transaction.BeginStatement();
            TestTables.Done(transaction.TryGetLatest(SystemSpaces.Schema, Row(), out _)
                ? transaction.Update(SystemSpaces.Schema, Row(), Row(value))
                : transaction.Insert(SystemSpaces.Schema, Row(value)));
            transaction.EndStatement();
            long number;
            using (await bank.Coordinator.AnnounceRowsAsync([SystemSpaces.Schema]))
            {
                number = transaction.Commit();
            }

            await bank.Home.WaitDurableAsync(number, CancellationToken.None);
            Volatile.Write(ref acknowledged, value);
        }
        catch (DbException)
        {
            // The home is lost.
        }
    }

    /// <summary>Returns false when the owner leaves the statement to the home.</summary>
    /// <param name="beforeView">Runs after the statement has been admitted.</param>
    public async Task<bool> ReadAsync(OwnerSessions place, Func<Task> beforeView)
    {
        (long floor, long seen) = (0, 0);
        try
        {
            if (!await place.TryReadCopyAsync(SystemSpaces.Schema, beforeView, Read))
            {
                return false;
            }
        }
        catch (DbException lost) when (lost.SqlState == SqlStates.StatementCompletionUnknown)
        {
            return false;
        }

        Assert.True(seen >= floor, $"a copy has shown {seen} after {floor} was acknowledged");
        Interlocked.Add(ref reads, seen > 0 ? 1 : 0);
        return true;

        WriteResult Read(Transaction rows)
        {
            floor = Volatile.Read(ref acknowledged);
            if (rows.TryGet(SystemSpaces.Schema, 0, Row(), out ReadOnlySpan<byte> tuple))
            {
                var reader = new MsgPackReader(tuple);
                reader.ReadArrayHead();
                reader.Skip();
                seen = reader.ReadInt64();
            }

            return default;
        }
    }

    private static byte[] Row(params long[] values)
    {
        var row = new MsgPackWriter();
        row.WriteArrayHead(1 + values.Length);
        row.WriteString(Key);
        Array.ForEach(values, row.WriteInt64);
        return row.ToArray();
    }
}
