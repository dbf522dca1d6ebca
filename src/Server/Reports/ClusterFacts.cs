using System.Text.Json.Nodes;
using Picodata.Cluster;
using Picodata.Core;
using Picodata.Sql;
using Picodata.Sql.SystemViews;
using Picodata.Storage.Files;

namespace Picodata.Server;

/// <summary>
/// Answers Picodata's system functions from the cluster's catalog, and asks a member for what only it knows.
/// The call has no arguments. Its answer is an array of strings: directory, configuration file (empty for none), health as JSON.
/// </summary>
internal sealed class ClusterFacts(InstanceContext here, Membership membership, InstanceRows rows, LogArchive archive) : IClusterFacts
{
    public const string Procedure = ".proc_instance_facts";

    private static readonly TimeSpan Patience = TimeSpan.FromSeconds(5);

    private readonly long started = here.Time.GetTimestamp();

    private readonly DateTimeOffset startedAt = here.Time.GetUtcNow();

    public Guid Self => membership.Self.Uuid;

    public MemberEntry? Leader => membership.Catalog.LeaderAddress is { } address
        ? EntryOf(Model.Instances.Values.FirstOrDefault(row => !row.IsExpelled && Model.AddressOf(row) == address))
        : null;

    public LogFigures? Log
    {
        get
        {
            if (rows.Data is not { Database: var database, Node: var node })
            {
                return null;
            }

            (long byTime, TimeSpan writing) = database.CheckpointTimes;
            IEnumerable<ReplicaFigures> replicas = node.Progress.Where(replica => replica.IsConnected)
                .Select(replica => new ReplicaFigures(replica.Name, replica.Acknowledged, node.Reign?.InSync.Contains(replica.Name) == true));
            return new LogFigures(node.Position.Lsn, startedAt, new CheckpointFigures(byTime, database.CheckpointStatistics.Written - byTime, writing), archive.Figures, [.. replicas]);
        }
    }

    public string Home => Model.DataReplicaset!;

    private ClusterModel Model => membership.Model;

    public string? PrimaryOf(string? replicaset) => replicaset is null ? null : Model.Reigns.GetValueOrDefault(replicaset)?.Primary;

    public string? PrimaryOf(string tier, int bucket) =>
        PrimaryOf(Model.Buckets.FirstOrDefault(row => row.Tier == tier && row.Start <= bucket && bucket <= row.End)?.CurrentReplicaset);

    public MemberEntry? Find(Guid uuid) => EntryOf(Model.FindInstance(uuid));

    public string? Buckets(string tier) => Model.Tiers.TryGetValue(tier, out _)
        ? new JsonArray([.. Model.Buckets.Where(range => range.Tier == tier).Select(Describe)]).ToJsonString()
        : null;

    public (string Directory, string? ConfigFile) Paths(MemberEntry member, CancellationToken cancel)
    {
        (string directory, string file, _) = Ask(member, cancel);
        return (directory, file.Length == 0 ? null : file);
    }

    public string Health(MemberEntry member, CancellationToken cancel)
    {
        try
        {
            return Ask(member, cancel).Health;
        }
        catch (DbException silent) when (silent.SqlState == SqlStates.ConnectionFailure)
        {
            return Describe(member, "broken", [silent.Message]).ToJsonString();
        }
    }

    public IReadOnlyList<PartInDoubt> InDoubt(CancellationToken cancel) =>
        new WaitingParts(here, membership).ListAsync(cancel).GetAwaiter().GetResult();

    public DirectWork DirectWork(string[] skipped, CancellationToken cancel) =>
        DirectWorkCalls.GatherAsync(here, membership, skipped, cancel).GetAwaiter().GetResult();

    public (IReadOnlyList<StatementTotal>, IReadOnlyList<string>) StatementsOfOthers(StatementKey? reset, CancellationToken cancel) =>
        StatementCalls.AskAsync(here, membership, reset, cancel).GetAwaiter().GetResult();

    /// <summary>What this instance answers to others.</summary>
    public ReadOnlyMemory<byte> Answer()
    {
        var answer = new MsgPackWriter();
        answer.WriteArrayHead(3);
        answer.WriteString(here.Config.InstanceDir);
        answer.WriteString(here.Config.ConfigFile ?? "");
        answer.WriteString(OwnHealth().ToJsonString());
        return answer.WrittenMemory;
    }

    private static MemberEntry? EntryOf(InstanceRow? row) => row is null ? null : new(row.Uuid, row.RaftId, row.Name, row.ReplicasetName, row.Tier);

    private string? UuidOf(string? replicaset) =>
        replicaset is null ? null : Model.Replicasets.GetValueOrDefault(replicaset)?.Uuid.ToString();

    private JsonObject Describe(BucketRow range) => new()
    {
        ["tier_name"] = range.Tier,
        ["bucket_id_start"] = range.Start,
        ["bucket_id_end"] = range.End,
        ["state"] = range.State,
        ["current_replicaset_name"] = range.CurrentReplicaset,
        ["target_replicaset_name"] = range.TargetReplicaset,
        ["current_replicaset_uuid"] = UuidOf(range.CurrentReplicaset),
        ["target_replicaset_uuid"] = UuidOf(range.TargetReplicaset),
    };

    private static JsonObject Describe(MemberEntry member, string status, IEnumerable<string> issues) => new()
    {
        ["status"] = status,
        ["issues"] = new JsonArray([.. issues.Select(issue => JsonValue.Create(issue))]),
        ["name"] = member.Name,
        ["uuid"] = member.Uuid.ToString(),
        ["raftId"] = member.RaftId,
        ["tier"] = member.Tier,
        ["replicaset"] = member.Replicaset,
    };

    private JsonObject OwnHealth()
    {
        InstanceRow self = membership.Self;
        MemberEntry? leader = Leader;
        bool moves = Model.Buckets.Any(range => range.Owner != range.CurrentReplicaset && (range.Owner == self.ReplicasetName || range.CurrentReplicaset == self.ReplicasetName));
        (bool Holds, string Status, string Text)[] checks =
        [
            (self.CurrentState.Variant != StateVariant.Online, "broken", $"state is {self.CurrentState.Variant}"),
            (leader is null, "broken", "no Raft leader known"),
            (self.TargetState.Variant != StateVariant.Online, "degraded", $"target state is {self.TargetState.Variant}"),
            (moves, "degraded", "buckets are moving"),
        ];
        (bool, string Status, string Text)[] issues = Array.FindAll(checks, check => check.Holds);
        JsonObject health = Describe(EntryOf(self)!, issues.Length == 0 ? "healthy" : issues[0].Status, issues.Select(issue => issue.Text));
        health["timestamp"] = here.Time.GetUtcNow().ToUnixTimeSeconds();
        health["uptimeSeconds"] = (long)here.Time.GetElapsedTime(started).TotalSeconds;
        health["version"] = self.PicodataVersion;
        health["currentState"] = self.CurrentState.Variant.ToString();
        health["targetState"] = self.TargetState.Variant.ToString();
        health["raft"] = new JsonObject { ["term"] = membership.Catalog.Term, ["leaderId"] = leader?.RaftId, ["leaderName"] = leader?.Name };
        health["cluster"] = new JsonObject { ["uuid"] = Model.ClusterUuid.ToString(), ["version"] = Model.ClusterVersion };
        return health;
    }

    private (string Directory, string ConfigFile, string Health) Ask(MemberEntry member, CancellationToken cancel)
    {
        ReadOnlyMemory<byte> answer = member.Uuid == Self ? Answer() : CallAsync(member, cancel).GetAwaiter().GetResult();
        var reader = new MsgPackReader(answer.Span);
        reader.ReadArrayHead();
        return (reader.ReadString(), reader.ReadString(), reader.ReadString());
    }

    private async Task<ReadOnlyMemory<byte>> CallAsync(MemberEntry member, CancellationToken cancel)
    {
        if (Model.FindInstance(member.Uuid) is not { IsExpelled: false } row || Model.AddressOf(row) is not { } address)
        {
            throw new DbException(SqlStates.ConnectionFailure, $"instance \"{member.Name}\" was expelled");
        }

        if (Version.TryParse(row.PicodataVersion.Split('-')[0], out Version? runs) && runs < Sql.ClusterFeature.InstanceReports.Since)
        {
            throw new DbException(SqlStates.FeatureNotSupported, $"instance \"{member.Name}\" runs version {runs}, which does not report its paths and health");
        }

        var question = new MsgPackWriter(1);
        question.WriteArrayHead(0);
        using var limit = CancellationTokenSource.CreateLinkedTokenSource(cancel, here.Ending);
        limit.CancelAfter(Patience);
        try
        {
            return await here.Network.CallAsync(address, Procedure, question.WrittenMemory, limit.Token).ConfigureAwait(false);
        }
        catch (Exception silent) when (silent is PeerException or OperationCanceledException)
        {
            cancel.ThrowIfCancellationRequested();
            throw new DbException(SqlStates.ConnectionFailure, $"instance \"{member.Name}\" does not answer", silent.Message, cause: silent);
        }
    }
}
