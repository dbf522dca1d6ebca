using Microsoft.Extensions.Logging.Abstractions;
using Picodata.ClusterUnit.Sharding;
using Picodata.Core;
using Picodata.Harness.Scheduling;
using Picodata.Sharding;
using Picodata.Sql;
using Picodata.Storage;
using static Picodata.ClusterUnit.Scale.ModelledCluster;

namespace Picodata.ClusterUnit.Scale;

/// <summary>The primary of a replicaset other than the home, in a <see cref="ModelledCluster"/>.</summary>
internal sealed class ModelledOwner : IPeerService, IAsyncDisposable
{
    private readonly Database database;
    private readonly BranchService service;

    public ModelledOwner(string name, Database database, IPeerNetwork network, BankDefinitions definitions)
    {
        OwnerPeers peers = PeersOf(name, network, cancel => definitions.CatchUpAsync(database, cancel));
        this.database = database;
        service = new BranchService(
            database, TestOwner.Cluster, (at, cancel) => definitions.BringAsync(database, at.Lsn, cancel), peers, Surroundings.Time,
            NullLogger.Instance);
        Direct = new OwnerSessions(database, () => service.Direct, home: null);
    }

    public OwnerSessions Direct { get; }

    public bool HasLease => service.Direct!.Begin().Has(Table, writes: true);

    public static OwnerPeers PeersOf(string name, IPeerNetwork network, Func<CancellationToken, ValueTask> waitCurrent) =>
        new(name, network, () => HomeName, FailoverTime)
        {
            Home = () => HomeName,
            AddressOf = replicaset => replicaset,
            WaitCurrent = waitCurrent,
            Term = 1,
        };

    /// <summary>Waits briefly for the prepared parts in a row's bucket, as a round does before it begins.</summary>
    public Task WaitForPreparedAsync(byte[] row) =>
        service.Direct!.Begin().WaitForPrepared([Table.SpaceId], BucketHash.Of(row, [0], Table.BucketCount)) ?? Task.CompletedTask;

    public ValueTask<ReadOnlyMemory<byte>> CallAsync(string procedure, ReadOnlyMemory<byte> arguments, CancellationToken cancel) =>
        service.AnswerPartAsync(arguments);

    public Task ServeAsync(string asked, ReadOnlyMemory<byte> opening, Stream stream, CancellationToken cancel) =>
        service.ServeAsync(opening, stream, cancel);

    public async ValueTask DisposeAsync()
    {
        await Direct.CloseAsync();
        await service.DisposeAsync();
        await database.DisposeAsync();
    }
}
