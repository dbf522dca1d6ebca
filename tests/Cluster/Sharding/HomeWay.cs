using System.Collections.Concurrent;
using Picodata.Core;
using Picodata.Harness.Cluster;
using Picodata.Harness.Scheduling;
using Picodata.Sharding;
using Picodata.Storage.Files;

namespace Picodata.ClusterUnit.Sharding;

/// <summary>How an owner of a test finds the home, and the other owners.</summary>
internal sealed record HomeWay(string Replicaset, Func<string?> Address, TimeSpan FailoverTime, OwnerCalls Calls)
{
    private int term;

    /// <summary>How it writes its parts of backups.</summary>
    public Func<Picodata.Storage.Database, PartOptions> Parts { get; init; } = _ => new PartOptions();

    public required BankDefinitions Definitions { get; init; }

    /// <summary>For its next reign.</summary>
    public OwnerPeers From(MemoryNetwork network, string owner, Func<CancellationToken, ValueTask> waitCurrent) =>
        new(Replicaset, new Ways(network.From(owner), Calls, Replicaset), Address, FailoverTime)
        {
            AddressOf = name => name,
            WaitCurrent = waitCurrent,
            FateOf = Calls.FateOf,
            Term = ++term,
        };

    /// <summary>Streams lead to the home. Calls lead there by its address, and to other owners by their names.</summary>
    public sealed class Ways(IPeerNetwork toHome, OwnerCalls calls, string from) : IPeerNetwork
    {
        public ValueTask<ReadOnlyMemory<byte>> CallAsync(string address, string procedure, ReadOnlyMemory<byte> arguments, CancellationToken cancel) =>
            calls.CallAsync(from, address, arguments.ToArray(), toHome, cancel);

        public async ValueTask<Stream> OpenAsync(string address, string service, ReadOnlyMemory<byte> opening, CancellationToken cancel)
        {
            Stream stream = await toHome.OpenAsync(address, service, opening, cancel);
            return service == SequenceWire.Service ? new HeldWrites(stream, () => calls.BeforeDraw()) : stream;
        }
    }
}

/// <summary>The calls between the owners of a <see cref="SpreadBank"/>. They overtake each other, and a test can hold them up or lose them.</summary>
internal sealed class OwnerCalls(IReadOnlyDictionary<string, IBankPlace> places)
{
    /// <summary>Awaited before a call arrives, and again before its answer does. False loses it.</summary>
    public Func<OwnerCall, Task<bool>> Passes { get; set; } = _ => Task.FromResult(true);

    /// <summary>Awaited before a request for values of sequences is sent.</summary>
    public Func<Task> BeforeDraw { get; set; } = SpreadBank.PauseAsync;

    /// <summary>Stands for the catalog: the replicasets that are no members any more.</summary>
    public ConcurrentDictionary<string, ReplicasetFate> Fates { get; } = new();

    public ReplicasetFate FateOf(string replicaset) => Fates.GetValueOrDefault(replicaset);

    /// <summary>The home's calls of owners, by their names.</summary>
    public DoubtCalls FromHome() => new(new HomeWay.Ways(null!, this, "home"), name => name, Surroundings.Time);

    public async ValueTask<ReadOnlyMemory<byte>> CallAsync(
        string from, string to, byte[] arguments, IPeerNetwork toHome, CancellationToken cancel)
    {
        var call = new OwnerCall(from, to, KindOf(arguments), IsAnswer: false);
        await PassAsync(call);
        (IPeerNetwork network, string address) = to.StartsWith("home", StringComparison.Ordinal) ? (toHome, to)
            : places.GetValueOrDefault(to) is { } place ? (place.Network.From(from), place.Address)
            : throw new PeerException(PeerFailure.Unreachable, $"{to} is gone");
        ReadOnlyMemory<byte> answer = await network.CallAsync(address, BranchService.PartProcedure, arguments, cancel);
        await PassAsync(call with { IsAnswer = true });
        return answer;
    }

    private static PartCall KindOf(byte[] arguments)
    {
        var reader = new MsgPackReader(arguments);
        reader.ReadArrayHead();
        return (PartCall)reader.ReadInt64();
    }

    private async Task PassAsync(OwnerCall call)
    {
        await SpreadBank.PauseAsync();
        if (!await Passes(call))
        {
            throw new PeerException(PeerFailure.Unknown, $"{call} is lost");
        }
    }
}

internal sealed record OwnerCall(string From, string To, PartCall Kind, bool IsAnswer);
