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
            Home = () => "home",
            AddressOf = name => name == "home" ? Address() : name,
            WaitCurrent = waitCurrent,
            FateOf = Calls.FateOf,
            Term = ++term,
        };

    /// <summary>Calls and streams lead to the home by its address, and to other owners by their names.</summary>
    public sealed class Ways(IPeerNetwork toHome, OwnerCalls calls, string from) : IPeerNetwork
    {
        public ValueTask<ReadOnlyMemory<byte>> CallAsync(string address, string procedure, ReadOnlyMemory<byte> arguments, CancellationToken cancel) =>
            calls.CallAsync(from, address, arguments.ToArray(), toHome, cancel);

        public async ValueTask<Stream> OpenAsync(string address, string service, ReadOnlyMemory<byte> opening, CancellationToken cancel)
        {
            (IPeerNetwork network, address) = calls.WayTo(from, address, toHome);
            Stream stream = await network.OpenAsync(address, service, opening, cancel);
            return service switch
            {
                SequenceWire.Service => new HeldWrites(stream, () => calls.BeforeDraw()),
                BranchService.Service => new HeldWrites(stream, () => calls.BeforeBranchCall()),
                _ => stream,
            };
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

    /// <summary>Awaited before an owner sends to a branch. An <see cref="IOException"/> breaks the stream.</summary>
    public Func<Task> BeforeBranchCall { get; set; } = SpreadBank.PauseAsync;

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
        (IPeerNetwork network, string address) = WayTo(from, to, toHome);
        ReadOnlyMemory<byte> answer = await network.CallAsync(address, BranchService.PartProcedure, arguments, cancel);
        await PassAsync(call with { IsAnswer = true });

        // The real network carries one value.
        return answer[..RowPages.LengthOfFirst(answer.Span)];
    }

    public (IPeerNetwork Network, string Address) WayTo(string from, string to, IPeerNetwork toHome) =>
        to.StartsWith("home", StringComparison.Ordinal) ? (toHome, to)
        : places.GetValueOrDefault(to) is { } place ? (place.Network.From(from), place.Address)
        : throw new PeerException(PeerFailure.Unreachable, $"{to} is gone");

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
