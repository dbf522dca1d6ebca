using System.Collections.Concurrent;
using System.Net;
using System.Text;
using DotNext.Buffers;
using DotNext.IO;
using DotNext.Net.Cluster.Consensus.Raft.Membership;
using Handler = System.Func<
    DotNext.Net.Cluster.Consensus.Raft.Membership.IClusterConfiguration<System.Net.EndPoint>, System.Threading.CancellationToken,
    System.Threading.Tasks.ValueTask>;

namespace Picodata.Cluster;

/// <summary>
/// The set of voters as the log last committed it, on disk. The base class replaces the file atomically; the codec of an end point is ours, see
/// <see cref="RaftEndPoint.ToBytes"/>.
/// </summary>
internal sealed class MembershipStorage(string file)
    : PersistentClusterConfigurationStorage<EndPoint>(file), IClusterConfigurationStorage<EndPoint>
{
    private readonly ConcurrentDictionary<Handler, Handler> uncancelled = new();

    /// <summary>A stored set is announced only once. So its handlers must not give up when the request that brought it times out.</summary>
    event Handler IClusterConfigurationStorage<EndPoint>.ConfigurationChanged
    {
        add => ConfigurationChanged += uncancelled[value] = (set, _) => value(set, CancellationToken.None);
        remove
        {
            if (uncancelled.TryRemove(value, out Handler? added))
                ConfigurationChanged -= added;
        }
    }

    private IClusterConfigurationStorage<EndPoint> Typed => this;

    protected override void Encode(EndPoint address, ref BufferWriterSlim<byte> output) => output.Write(((RaftEndPoint)address).ToBytes());

    protected override EndPoint Decode(ref SequenceReader reader)
    {
        Span<byte> head = stackalloc byte[18];
        reader.Read(head);
        byte[] text = new byte[System.Buffers.Binary.BinaryPrimitives.ReadUInt16LittleEndian(head[16..])];
        reader.Read(text.AsSpan());
        return new RaftEndPoint(new Guid(head[..16]), Encoding.UTF8.GetString(text));
    }

    public async ValueTask<VoterSet> ReadAsync(CancellationToken cancel)
    {
        // The index is read first, so that a concurrent change can only make it too low.
        (_, long index) = await ((IClusterConfigurationStorage)this).LoadConfigurationAsync(cancel).ConfigureAwait(false);
        IClusterConfiguration<EndPoint> stored = await Typed.LoadConfigurationAsync(cancel).ConfigureAwait(false);
        return new VoterSet(RaftVoter.InOrder(stored.Members.Cast<RaftEndPoint>()), index);
    }

    /// <summary>Returns false, and stores nothing, unless the index is higher than the stored one.</summary>
    public async ValueTask<bool> ReplaceAsync(VoterSet voters, CancellationToken cancel)
    {
        IClusterConfiguration<EndPoint> set = await Typed.LoadConfigurationAsync(cancel).ConfigureAwait(false);
        set = set.Members.Aggregate(set, (rest, member) => rest.Remove(member));
        set = voters.Members.Aggregate(set, (some, member) => some.Add(member));
        return await Typed.SaveConfigurationAsync(set, voters.Index, cancel).ConfigureAwait(false);
    }
}
