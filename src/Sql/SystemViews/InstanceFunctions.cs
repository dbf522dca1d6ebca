using Picodata.Core;
using Picodata.Sql.Functions;
using Picodata.Sql.Types;
using static Picodata.Sql.SystemViews.FunctionRegistration;

namespace Picodata.Sql.SystemViews;

/// <summary>A member of the cluster.</summary>
public sealed record MemberEntry(Guid Uuid, long RaftId, string Name, string Replicaset, string Tier);

/// <summary>The cluster as Picodata's system functions see it. Thread-safe.</summary>
public interface IClusterFacts
{
    /// <summary>The instance that runs the statement.</summary>
    Guid Self { get; }

    /// <summary>Raft's leader; null while none is known.</summary>
    MemberEntry? Leader { get; }

    /// <summary>Of this instance; null while it has no rows.</summary>
    LogFigures? Log { get; }

    /// <summary>The name of the home replicaset.</summary>
    string Home { get; }

    /// <summary>The name of a replicaset's primary; null while it has none.</summary>
    string? PrimaryOf(string replicaset);

    /// <summary>The name of the primary whose replicaset holds a bucket; null while no replicaset does.</summary>
    string? PrimaryOf(string tier, int bucket);

    /// <summary>Null when no member has this UUID.</summary>
    MemberEntry? Find(Guid uuid);

    /// <summary>A JSON array with an object for each range of buckets; null for an unknown tier.</summary>
    string? Buckets(string tier);

    /// <summary>Absolute paths on a member's machine. Blocks while it is asked; 08006 when it does not answer.</summary>
    (string Directory, string? ConfigFile) Paths(MemberEntry member, CancellationToken cancel);

    /// <summary>A JSON object, as the member sees itself. Blocks while it is asked; one that does not answer is <c>broken</c>.</summary>
    string Health(MemberEntry member, CancellationToken cancel);

    /// <summary>The prepared parts at all replicasets that answer. Blocks while they are asked.</summary>
    IReadOnlyList<PartInDoubt> InDoubt(CancellationToken cancel);

    /// <summary>The direct statements and blocks at all instances that answer. Blocks while they are asked.</summary>
    /// <param name="skipped">The names of instances that are not to be asked.</param>
    DirectWork DirectWork(string[] skipped, CancellationToken cancel);

    /// <summary>The statement totals of the other instances, and the names of those that have not answered. Blocks meanwhile.</summary>
    /// <param name="reset">Not null: they reset these statements instead.</param>
    (IReadOnlyList<StatementTotal>, IReadOnlyList<string>) StatementsOfOthers(StatementKey? reset, CancellationToken cancel) => ([], []);
}

/// <summary>Picodata's system functions. Those about a member take its UUID as text, and give NULL for an unknown one.</summary>
internal static class InstanceFunctions
{
    public static void Register()
    {
        SqlType text = SqlType.Text;
        Add("pico_instance_uuid", text, [], (_, context) => Datum.Text(Cluster(context).Self.ToString()));
        Add("pico_raft_leader_id", SqlType.Int8, [], (_, context) => Cluster(context).Leader is { } leader ? Datum.Int(leader.RaftId) : Datum.Null);
        Add("pico_raft_leader_uuid", text, [], (_, context) => TextOrNull(Cluster(context).Leader?.Uuid.ToString()));
        Add("_pico_bucket", SqlType.Json, [text], (arguments, context) => TextOrNull(Cluster(context).Buckets(arguments[0].AsText)));
        OfMember("pico_instance_name", text, Volatility.Stable, (member, _) => member.Name);
        OfMember("pico_replicaset_name", text, Volatility.Stable, (member, _) => member.Replicaset);
        OfMember("pico_tier_name", text, Volatility.Stable, (member, _) => member.Tier);

        // volatile also keeps their waiting away from threads that serve many sessions
        OfMember("pico_instance_dir", text, Volatility.Volatile, (member, context) => Paths(member, context).Directory);
        OfMember("pico_config_file_path", text, Volatility.Volatile, (member, context) => Paths(member, context).ConfigFile);
        OfMember("pico_instance_health_status", SqlType.Json, Volatility.Volatile, (member, context) => Cluster(context).Health(member, context.Cancel));
    }

    private static IClusterFacts Cluster(EvaluationContext context) => context.Feature<IClusterFacts>();

    private static void OfMember(string name, SqlType result, Volatility volatility, Func<MemberEntry, EvaluationContext, string?> tell)
    {
        Add(name, result, [SqlType.Text], Body, volatility);

        Datum Body(ReadOnlySpan<Datum> arguments, EvaluationContext context)
        {
            Guid uuid = TypeCodec.For(SqlType.Uuid).ParseText(arguments[0].AsText, context.Types).AsUuid;
            return Cluster(context).Find(uuid) is { } member ? TextOrNull(tell(member, context)) : Datum.Null;
        }
    }

    private static (string Directory, string? ConfigFile) Paths(MemberEntry member, EvaluationContext context)
    {
        ISystemAccess session = context.System();
        return session.Roles.Any(role => role.IsSuperuser && role.Name == session.User)
            ? Cluster(context).Paths(member, context.Cancel)
            : throw new DbException(SqlStates.InsufficientPrivilege, "must be admin to see the paths of an instance");
    }
}
