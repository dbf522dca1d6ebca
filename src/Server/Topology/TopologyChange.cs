using System.Collections.Immutable;
using Picodata.Cluster;

namespace Picodata.Server;

/// <summary>A change of the cluster that an UPDATE of a system table asks for, and that the cluster then carries out by itself.</summary>
internal abstract class TopologyChange
{
    /// <summary>The line that is printed when <see cref="Pending"/> returns null.</summary>
    public abstract string Result { get; }

    /// <summary>The UPDATE; null when the catalog asks for the change already.</summary>
    /// <exception cref="ConfigException">The change cannot be made.</exception>
    public abstract string? Statement(ClusterModel model);

    /// <summary>What the cluster still has to do; null when the change is complete.</summary>
    /// <param name="voters">iproto addresses of the Raft voters.</param>
    public abstract string? Pending(ClusterModel model, ImmutableArray<string> voters);

    protected static ConfigException Unknown(string kind, string name, IEnumerable<string> known) =>
        new($"the cluster has no {kind} '{name}'; it has {string.Join(", ", known.Order(StringComparer.Ordinal))}");
}
