using Picodata.Core;
using Picodata.Storage.Files;

namespace Picodata.Sharding;

/// <summary>Asks owners about their unfinished transactions, and ends these. Thread-safe.</summary>
/// <param name="addressOf">Gives the iproto address of a replicaset's primary; null when it has none.</param>
public sealed class DoubtCalls(IPeerNetwork network, Func<string, string?> addressOf, TimeProvider time)
{
    private static readonly TimeSpan Patience = TimeSpan.FromSeconds(3);

    /// <summary>Asks all at once. Gives the answers, and the error (08006) of each replicaset that gives none.</summary>
    /// <param name="expelled">Each of them has to know that this replicaset is expelled; empty for none.</param>
    public async Task<(List<OwnerDoubts> Heard, List<DbException> Silent)> AskAsync(
        IEnumerable<string> replicasets, string expelled, CancellationToken cancel)
    {
        MsgPackWriter arguments = PartWire.Begin(PartCall.Doubts, 1);
        arguments.WriteString(expelled);
        (List<OwnerDoubts> heard, List<DbException> silent) = ([], []);
        foreach (Task<ReadOnlyMemory<byte>> call in replicasets.Select(name => CallAsync(name, arguments, cancel)).ToList())
        {
            try
            {
                heard.Add(OwnerDoubts.Decode((await call.ConfigureAwait(false)).Span));
            }
            catch (DbException away)
            {
                silent.Add(away);
            }
        }

        return (heard, silent);
    }

    /// <summary>Completes when the end of the part is acknowledged. 08006 when that is not known.</summary>
    internal Task EndAsync(string replicaset, Guid block, bool commits, CancellationToken cancel)
    {
        MsgPackWriter arguments = PartWire.Begin(PartCall.Settle, 2);
        arguments.WriteBinary(block.ToByteArray());
        arguments.WriteBoolean(commits);
        return CallAsync(replicaset, arguments, cancel);
    }

    private async Task<ReadOnlyMemory<byte>> CallAsync(string replicaset, MsgPackWriter arguments, CancellationToken cancel)
    {
        using TimeLimit limit = time.Limit(Patience, cancel);
        try
        {
            string address = addressOf(replicaset) ?? throw new PeerException(PeerFailure.Unreachable, "it has no primary");
            return await network.CallAsync(address, PartWire.Procedure, arguments.WrittenMemory, limit.Token).ConfigureAwait(false);
        }
        catch (Exception lost) when (lost is PeerException or OperationCanceledException && !cancel.IsCancellationRequested)
        {
            throw Owner.Away(replicaset, lost is PeerException ? lost : null);
        }
    }
}
