using Picodata.Storage;

namespace Picodata.Sharding;

/// <summary>
/// The primary at which a <see cref="ShardedTransaction"/> runs: the home's, or an owner's for one direct statement
/// (docs/internals/direct.md).
/// </summary>
internal interface ICoordinator
{
    /// <summary>Its replicaset, as maps name it. The rows of all others are reached by branches.</summary>
    string Here { get; }

    TimeProvider Time { get; }

    ShardMaps Maps { get; }

    /// <summary>A statement that reads without a cut looks for its place again when this has changed meanwhile.</summary>
    long MapChanges { get; }

    LockHolders Locks { get; }

    UpgradeGate Gate { get; }

    /// <inheritdoc cref="CoordinatorEnvironment.MostUnheardWrites"/>
    int MostUnheardWrites { get; }

    /// <summary>True when places may send rows to each other for its statements.</summary>
    bool MayExchange { get; }

    /// <summary>Call this for what only the home can do. At an owner it throws, and the statement is repeated at the home.</summary>
    Coordinator RequireHome();

    Owner Owner(string name);

    /// <summary>The keys that the mover keeps for a table, which must be told of new rows. Null when it keeps none here.</summary>
    BucketKeys? KeysOf(uint spaceId);

    /// <summary>Begins a branch. 08006 when the owner cannot be reached.</summary>
    ValueTask<Place> BeginAsync(string owner, IsolationLevel isolation, CancellationToken cancel);

    /// <summary>Makes the local view fit for a statement that reads spread rows nowhere else.</summary>
    ValueTask OpenHereAsync(ReadScope scope, Transaction local, CancellationToken cancel);

    /// <summary>Waits until the parts that are prepared here, and write a scope, have ended. Throws unless that comes soon.</summary>
    Task WaitForPartsAsync(ReadScope scope, CancellationToken cancel);

    /// <summary>Gives a moment of this replicaset and the owners that is later than the call.</summary>
    /// <param name="deciders">Further replicasets that it includes unless they are silent.</param>
    ValueTask<IMoment> CutAsync(
        IReadOnlyCollection<string> owners, IReadOnlyCollection<string> deciders, ViewUses uses, CancellationToken cancel);

    /// <summary>Gives the local part the moment's view. Returns false when the statement needs another moment.</summary>
    ValueTask<bool> TryUseAsync(IMoment moment, ReadScope scope, Transaction local, CancellationToken cancel);
}
