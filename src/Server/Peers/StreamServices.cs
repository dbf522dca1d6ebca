using Picodata.Cluster;
using Picodata.Sharding;

namespace Picodata.Server;

/// <summary>The names of the services whose streams the transport treats specially.</summary>
internal static class StreamServices
{
    /// <summary>A primary's log, sent to a replica.</summary>
    public const string Replication = "replication";

    /// <summary>A client's session, passed on to the instance that runs it. See <see cref="SessionOpening"/>.</summary>
    public const string Session = "session";

    /// <summary>Statements that go straight to the owner of their rows (docs/internals/direct.md).</summary>
    public const string Direct = "direct";

    /// <summary>True for the services that clients' statements wait for. The threads that poll clients' sockets read them too.</summary>
    public static bool IsPolled(string service) => service is Direct or Session or SequenceWire.Service;

    /// <summary>
    /// True for the services that may stay on the thread that received a message: acknowledgements, heartbeats, Raft's messages, and
    /// statements, which leave the thread unless they are brief.
    /// </summary>
    public static bool ReadsBriefly(string service) =>
        service is Replication or Direct or HeartbeatDesk.Service || ReplicatedCatalog.Services.Contains(service);
}
