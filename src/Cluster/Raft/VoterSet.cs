using System.Collections.Immutable;

namespace Picodata.Cluster;

/// <summary>A set of voters that a leader has committed.</summary>
/// <param name="Members">The voters, in the order of their addresses.</param>
/// <param name="Index">The index of its entry in the Raft log, or a lower one. It is 0 when nothing is known, as from 0.2.0.</param>
internal sealed record VoterSet(ImmutableArray<RaftEndPoint> Members, long Index);
