using Picodata.Core;
using Picodata.Sharding;

namespace Picodata.Unit.Sharding;

/// <summary>The network of an owner that has no leases, and only asks the home about its parts.</summary>
internal sealed class QuestionsToHome(Func<ReadOnlyMemory<byte>, ValueTask<ReadOnlyMemory<byte>>> answer) : IPeerNetwork
{
    public OwnerPeers For(string owner, Func<bool> isUpgraded) =>
        new(owner, this, () => "home", TimeSpan.Zero)
        {
            Home = () => "home",
            AddressOf = _ => null,
            WaitCurrent = _ => default,
            AreAllUpgraded = isUpgraded,
            Term = 1,
        };

    public ValueTask<ReadOnlyMemory<byte>> CallAsync(
        string address, string procedure, ReadOnlyMemory<byte> arguments, CancellationToken cancel) => answer(arguments);

    public ValueTask<Stream> OpenAsync(string address, string service, ReadOnlyMemory<byte> opening, CancellationToken cancel) =>
        throw new PeerException(PeerFailure.Refused, "this home gives no leases");
}
