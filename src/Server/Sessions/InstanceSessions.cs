using Microsoft.Extensions.Logging;
using Picodata.Core;
using Picodata.PgWire;
using Picodata.Replication;

namespace Picodata.Server;

/// <summary>Which sessions run here: those of a primary, those that only read, and those that other instances pass on.</summary>
internal sealed class InstanceSessions(InstanceContext here, Membership member, InstanceRows rows, GlobalRows global, SqlInRole sql, SwitchedEngine engine)
{
    /// <summary>An instance that has just started or joined needs a moment to get its role and its rows.</summary>
    private static readonly TimeSpan RowsPatience = TimeSpan.FromSeconds(3);

    private readonly PgConnectionService passedOn = new(
        engine,
        new PgWireOptions
        {
            Gate = here.Gate,
            TraceRatio = here.Config.TraceRatio,
            AreRelaysCurrent = member.AllKnowClusterRestores,
            IsSteppingDown = () => rows.Data?.Node is { HandsOver: true } or { Role: not ReplicationRole.Primary },
        },
        here.Time, here.Loggers.CreateLogger("PgProto"));

    private bool hasRehearsed;
    private long foreignChanges;

    /// <summary>Sessions of admin that need no password: another instance has proved them, or the instance itself asks.</summary>
    public PgConnectionService Trusted { get; } = new(engine, new PgWireOptions { TrustedUser = "admin" }, here.Time, here.Loggers.CreateLogger("Admin"));

    /// <summary>Adds the doors by which others pass sessions on, so that these end with the engine.</summary>
    public void OpenDoors()
    {
        sql.Doors.Add(passedOn);
        sql.Doors.Add(Trusted);
    }

    /// <summary>Sessions run while, and only while, the data path is primary and in touch with the cluster.</summary>
    public async Task FollowRoleAsync(CancellationToken cancel)
    {
        while (true)
        {
            Task next = here.Changes.Next;
            bool before = sql.IsOpen;
            await sql.FollowAsync(() => rows.Data?.Node is { IsCutOff: false } node ? node.Role : ReplicationRole.Waiting, cancel);
            if (before != sql.IsOpen)
            {
                here.Log.LogInformation(
                    sql.IsOpen ? "primary of replicaset {Replicaset}" : IsCutOff ? "no sessions of replicaset {Replicaset} run here while the rest of the cluster is unreachable" : "not primary of replicaset {Replicaset} any more",
                    member.Self.ReplicasetName);
                here.Changes.Beat();
            }

            if (sql.IsStandby && !hasRehearsed)
            {
                hasRehearsed = true;
                _ = Rehearsal.RunAsync(Trusted, cancel);
            }

            // parameters of ALTER SYSTEM come to a replica with the rows, and a full disk takes them back at the home
            if ((sql.IsStandby || sql.Writes) && rows.Data?.Database.ForeignCatalogChanges is { } changes && changes != foreignChanges)
            {
                foreignChanges = changes;
                sql.Refresh();
            }

            // Without an engine, the next look tries again to open one.
            TimeSpan pause = sql.IsOpen || sql.IsStandby ? here.Time.UntilTick(InstanceRows.CalmInterval) : InstanceRows.RoleInterval;
            await here.UntilAsync(next, pause, cancel);
        }
    }

    /// <summary>This instance takes itself for the primary, and cannot know whether it still is.</summary>
    private bool IsCutOff => rows.Data is { Node.IsCutOff: true };

    /// <summary>The rows, when sessions can run on them here; else null.</summary>
    private DataPath? OwnRows => rows.Data is { } path && (sql.IsOpen || sql.IsStandby) && (member.IsHome || path.Database.GlobalPosition() is not null) ? path : null;

    /// <summary>True when an engine runs here and has the cluster's definitions and parameters.</summary>
    public bool HasRows => OwnRows is not null;

    /// <summary>Why nobody that can be reached from here runs sessions, and none will soon; null when that is not known.</summary>
    public string? WhyNobody() => IsCutOff ? $"{member.Self.Name} has lost contact with its cluster, and another instance may be primary by now: connect to a different one" : null;

    /// <summary>A session that must run here although others write the rows: these have come, and are current unless the client does without.</summary>
    public async ValueTask StayAsync(SessionPlace place, CancellationToken cancel)
    {
        await here.UntilAsync(() => OwnRows is not null, RowsPatience, cancel);
        if (OwnRows is not { } path)
        {
            throw new DbException(
                SqlStates.FeatureNotSupported,
                sql.IsOpen || sql.IsStandby ? "cannot satisfy \"forward = off\": the global tables have not been copied here yet" : "cannot satisfy \"forward = off\": the instance runs no sessions in its current role",
                hint: "connect without this option: the session then runs where the rows are");
        }

        // The home's primary has begun to run sessions meanwhile, and has nobody to ask.
        if (place == SessionPlace.Here && !(sql.IsOpen && member.IsHome))
        {
            await (sql.IsOpen ? global.Follower().WaitCurrentAsync(cancel) : member.IsHome ? path.Node.WaitCurrentAsync(cancel) : global.WaitOnReplicaAsync(path.Node, cancel));
        }
    }

    /// <summary>For a client that was connected here before this instance ran sessions.</summary>
    public Stream Resume(string? trusted, string? remoteAddress) => new LocalStream(ServiceFor(trusted), remoteAddress, RelayKind.Resumed);

    /// <summary>Who comes to a new primary before it runs sessions waits here for the moment that is missing, not at its own door for the next try.</summary>
    public async Task ServeAsync(ReadOnlyMemory<byte> opening, Stream stream, CancellationToken cancel)
    {
        for (Task next = here.Changes.Next; !(sql.IsOpen && member.IsHome); next = here.Changes.Next)
        {
            if (!member.IsHome || IsCutOff || member.Model.ReignOf(member.Self.ReplicasetName)?.Primary != member.Self.Name)
            {
                throw new PeerException(PeerFailure.Refused, "the instance is not the primary that holds the rows: it cannot run sessions forwarded by other instances");
            }

            await here.UntilAsync(next, InstanceRows.RoleInterval, cancel);
        }

        (string? trusted, string? address, RelayKind kind, bool isPrivate) = SessionOpening.Decode(opening);
        await ServiceFor(trusted).RunAsync(stream, address, cancel, kind, isPrivate);
    }

    private PgConnectionService ServiceFor(string? trusted) => trusted switch
    {
        null => passedOn,
        "admin" => Trusted,
        _ => throw new PeerException(PeerFailure.Refused, $"user \"{trusted}\" cannot be forwarded as already authenticated"),
    };
}
