using Picodata.Core;
using Picodata.Sql;

namespace Picodata.Sharding;

/// <summary>What a statement may read of a table.</summary>
/// <param name="Map">The map in the statement's view.</param>
/// <param name="Owners">The places that have a view, the coordinator's among them if it has rows.</param>
internal sealed record TableReach(ShardMap Map, HashSet<string> Owners);

/// <summary>The state of one statement of a <see cref="ShardedTransaction"/>. It stays readable until the next one begins.</summary>
internal sealed class ShardedStatement(int number, CancellationToken cancel)
{
    /// <summary>Names it at the places.</summary>
    public int Number { get; set; } = number;

    public CancellationToken Cancel { get; set; } = cancel;

    public bool IsRunning { get; set; }

    /// <summary>By the id of the table.</summary>
    public Dictionary<uint, TableReach> Reach { get; init; } = [];

    /// <summary>The newest maps of the tables whose Write lock it holds.</summary>
    public Dictionary<uint, ShardMap> NewestMaps => field ??= [];

    /// <summary>The positions of the distribution key in the keys of indexes; null for an index that lacks a part of it.</summary>
    public Dictionary<(uint SpaceId, uint IndexId), int[]?> KeyPositions => field ??= [];

    /// <summary>What owners compute for it. They stop when it ends.</summary>
    public HashSet<PlaceCursor> Fragments { get; } = [];

    /// <inheritdoc cref="IShardedTransaction.Unsent"/>
    public List<IUnsentRows> Unsent { get; } = [];

    /// <summary>Writes that were sent and not waited for.</summary>
    public List<Task<BranchAnswer>> Unheard { get; } = [];

    /// <summary>The size of their rows. No memory limit counts these.</summary>
    public long UnheardBytes { get; set; }

    /// <summary>The last batch of rows that it may update.</summary>
    public LockedRows? ToUpdate { get; set; }

    /// <summary>The last batch of rows that it has locked with their unique keys.</summary>
    public LockedRows? ToDelete { get; set; }

    /// <summary>The last batch of updates has stopped at a row that has left its place, and is not at the new one yet.</summary>
    public bool HasHalfMovedRow { get; set; }

    /// <summary>The error of a batch of rows. Nobody knows which of these are in, so no later batch can be judged.</summary>
    public DbException? FailedBatch { get; set; }

    /// <summary>The places that know that it is suspended.</summary>
    public List<Place> SuspendedAt { get; } = [];

    /// <summary>By the name of the place. Null unless its reading is measured.</summary>
    public SortedDictionary<string, PlaceMeter>? Meters { get; set; }

    /// <summary>Blocks until an owner has answered, or the statement is cancelled.</summary>
    public T Wait<T>(Task<T> call) => (call.IsCompleted ? call : call.WaitAsync(Cancel)).GetAwaiter().GetResult();
}
