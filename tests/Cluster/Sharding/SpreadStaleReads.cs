using Picodata.Core;
using Picodata.Harness.Scheduling;
using Picodata.Sql;
using Picodata.Unit.Durability;
using Xunit;

namespace Picodata.ClusterUnit.Sharding;

/// <summary>
/// A client of a <see cref="SpreadBank"/> that reads accounts as replicas do. No account is ever deleted, so however stale an answer is,
/// it must have the row.
/// </summary>
internal sealed class SpreadStaleReads(SpreadBank bank)
{
    private static readonly SpreadTable Table = SpreadBank.Tables[0];

    private int reads;

    /// <summary>Those that were answered.</summary>
    public int Reads => reads;

    public async Task WorkAsync(int seed, CancellationToken end)
    {
        var chance = new Random(seed);
        while (!end.IsCancellationRequested)
        {
            byte[] key = TestTables.Tuple(chance.Next(SpreadBank.Accounts));
            foreach ((string name, IBankPlace place) in bank.Places)
            {
                Assert.True(await HasRowAsync(place, key) != false, $"a stale read at {name} has missed an account");
            }

            await Surroundings.DelayAsync(chance.Next(2));
        }
    }

    /// <summary>Null when the place gives no answer.</summary>
    private async Task<bool?> HasRowAsync(IBankPlace place, byte[] key)
    {
        bool isFound = false;
        try
        {
            if (!await place.Direct.TryReadStaleAsync(Table, key, rows =>
            {
                isFound = rows.TryGet(Table.SpaceId, 0, key, out _);
                return default;
            }))
            {
                return null;
            }
        }
        catch (DbException lost) when (lost.SqlState == SqlStates.StatementCompletionUnknown)
        {
            return null;
        }

        Interlocked.Increment(ref reads);
        return isFound;
    }
}
