using Picodata.Storage;

namespace Picodata.Sharding;

/// <summary>Bucket maps that agree with the rows of a replica, until its next move (docs/internals/replica-reads.md). Immutable.</summary>
internal sealed class SettledMaps
{
    private readonly byte[] lastMove;
    private readonly Dictionary<uint, (byte[] Key, byte[] Row, ShardMap Map)> maps = [];

    private SettledMaps(byte[] lastMove) => this.lastMove = lastMove;

    public static SettledMaps None { get; } = new([]);

    /// <summary>Returns null when rows have moved meanwhile.</summary>
    /// <param name="waitCurrent">Completes when the replica has all that the home had committed before the call.</param>
    /// <param name="pause">Waits a moment for prepared parts.</param>
    public static async Task<SettledMaps?> FindAsync(Database database, Func<ValueTask> waitCurrent, Func<ValueTask> pause)
    {
        // A source may give up its rows before it has the map.
        var found = new SettledMaps(Look(database, look => LastMove.In(look).ToArray()));
        await waitCurrent().ConfigureAwait(false);
        Look(database, found.ReadMaps);

        // A target may have the map before its rows. They are in a part that was prepared before the map was committed.
        IReadOnlyList<Guid> open = database.PreparedTransactions();
        while (open.Intersect(database.PreparedTransactions()).Any())
        {
            await pause().ConfigureAwait(false);
        }

        return Look(database, look => LastMove.In(look).SequenceEqual(found.lastMove)) ? found : null;
    }

    /// <summary>Null for a table that had no map.</summary>
    public ShardMap? MapOf(uint spaceId) => maps.GetValueOrDefault(spaceId).Map;

    /// <summary>True when no rows have moved, and the tables have the same maps. Neither state ever returns.</summary>
    public bool StillHold(Database database, IReadOnlyList<uint> spaces)
    {
        using Transaction look = database.BeginTransaction(IsolationLevel.ReadCommitted, readOnly: true);
        bool holds = LastMove.In(look).SequenceEqual(lastMove);
        foreach (uint space in spaces)
        {
            (byte[]? key, byte[]? known, _) = maps.GetValueOrDefault(space);
            look.TryGet(SystemSpaces.Schema, 0, key ?? ShardMap.KeyOf(space), out ReadOnlySpan<byte> row);
            holds &= row.SequenceEqual(known);
        }

        return holds;
    }

    private static T Look<T>(Database database, Func<Transaction, T> read)
    {
        using Transaction look = database.BeginTransaction(IsolationLevel.ReadCommitted, readOnly: true);
        return read(look);
    }

    private SettledMaps ReadMaps(Transaction look)
    {
        using IndexCursor rows = look.OpenCursor(SystemSpaces.Schema, 0, ShardMap.AllKeys, descending: false);
        while (rows.MoveNext())
        {
            uint space = ShardMap.SpaceOf(rows.Current);
            maps[space] = (ShardMap.KeyOf(space), rows.Current.ToArray(), ShardMap.Read(rows.Current, home: ""));
        }

        return this;
    }
}
