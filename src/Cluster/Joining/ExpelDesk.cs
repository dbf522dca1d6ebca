using Picodata.Core;
using Picodata.Storage.Files;

namespace Picodata.Cluster;

/// <summary>Arguments of <c>.proc_expel</c>: array of cluster uuid s, instance uuid s, force b, time limit in milliseconds u, hops u. The answer is nil.</summary>
/// <param name="ClusterUuid">Empty: the asking side does not know it (the command line).</param>
public sealed record ExpelRequest(Guid ClusterUuid, Guid InstanceUuid, bool Force, TimeSpan Limit, int Hops = 0)
{
    public byte[] Encode()
    {
        var writer = new MsgPackWriter();
        writer.WriteArrayHead(5);
        writer.WriteString(ClusterUuid.ToString("D"));
        writer.WriteString(InstanceUuid.ToString("D"));
        writer.WriteBoolean(Force);
        writer.WriteInt64((long)Limit.TotalMilliseconds);
        writer.WriteInt64(Hops);
        return writer.ToArray();
    }

    public static ExpelRequest Decode(ReadOnlySpan<byte> bytes)
    {
        var reader = new MsgPackReader(bytes);
        reader.ReadArrayHead();
        return new ExpelRequest(
            Guid.Parse(reader.ReadString()), Guid.Parse(reader.ReadString()), reader.ReadBoolean(), TimeSpan.FromMilliseconds(reader.ReadInt64()), checked((int)reader.ReadInt64()));
    }
}

/// <summary>The rules of an expel: pure.</summary>
public static class ExpelRules
{
    /// <summary>The proposal, or null when it is being expelled already. Throws <see cref="PeerException"/> (refused) with Picodata's text.</summary>
    public static ProposalBuilder? Decide(ClusterModel model, ExpelRequest request, DateTimeOffset now)
    {
        if (request.ClusterUuid != Guid.Empty && request.ClusterUuid != model.ClusterUuid)
        {
            throw JoinRules.Refused($"cluster UUID mismatch: expected {model.ClusterUuid:D}, got {request.ClusterUuid:D}");
        }

        InstanceRow row = model.FindInstance(request.InstanceUuid) ?? throw JoinRules.Refused($"instance with UUID {request.InstanceUuid:D} not found", PeerErrors.NoSuchInstance);
        if (row.TargetState.Variant == StateVariant.Expelled)
        {
            return null;
        }

        if (model.Instances.Values.All(other => other.IsExpelled || other.Name == row.Name))
        {
            throw JoinRules.Refused($"attempt to expel instance '{row.Name}' which is the only member in the cluster", PeerErrors.ExpelNotAllowed);
        }

        if (!request.Force && (row.CurrentState.Variant != StateVariant.Offline || row.TargetState.Variant != StateVariant.Offline))
        {
            throw JoinRules.Refused($"attempt to expel instance '{row.Name}' which is not Offline, but {row.StateText}", PeerErrors.ExpelNotAllowed);
        }

        if (!request.Force && model.Replicasets.TryGetValue(row.ReplicasetName, out ReplicasetRow? replicaset) && (replicaset.CurrentMaster == row.Name || replicaset.TargetMaster == row.Name))
        {
            throw JoinRules.Refused($"attempt to expel replicaset master '{row.Name}'", PeerErrors.ExpelNotAllowed);
        }

        if (model.HoldsRows(row.ReplicasetName) && !model.MembersOf(row.ReplicasetName).Any(other => other.Name != row.Name && other.TargetState.Variant != StateVariant.Expelled))
        {
            throw JoinRules.Refused($"attempt to expel instance '{row.Name}' which is the last member of replicaset '{row.ReplicasetName}': {WhatFirst(model, row.ReplicasetName)}", PeerErrors.ExpelNotAllowed);
        }

        return new ProposalBuilder(model).ChangeTopology().Expect(CatalogTables.Property, ClusterModel.RowsKey(row.ReplicasetName))
            .PutTarget(row, row.TargetState with { Variant = StateVariant.Expelled }, "expel", now);
    }

    private static string WhatFirst(ClusterModel model, string replicaset) =>
        replicaset == model.DataReplicaset ? $"it holds the schema, and all rows that are not sharded over several replicasets; add another instance to '{replicaset}' first"
        : $"it holds rows of sharded tables. If it is lost for good, {LostReplicaset.Advice(replicaset)}.\n"
            + "If it is running, first add another instance to it, or move its rows away: "
            + (model.HasPlacedTables(replicaset) ? $"it has placed tables, so {PlacementRules.Advice}; " : "")
            + $"UPDATE _pico_replicaset SET weight = 0 WHERE name = '{replicaset}'"
            + (model.Rebalances ? "" : $"; ALTER SYSTEM SET {ClusterModel.RebalancerKey} = true") + "; `picodata status` shows when they have moved";
}

/// <summary>The leader's side of <c>.proc_expel</c>: returns when the instance is expelled, or says that it is not yet.</summary>
public sealed class ExpelDesk(ICatalog catalog, LeaderRoute route, Chance chance, TimeProvider time)
{
    public const string Procedure = ".proc_expel";

    private static readonly TimeSpan RetryPause = TimeSpan.FromMilliseconds(100);

    /// <summary>Expels, waits, over changes of the leader too; the answer is nil. Refused with <c>expel confirmation didn't arrive in time</c> when the governor is not done within the limit.</summary>
    public async ValueTask<ReadOnlyMemory<byte>> AnswerAsync(ReadOnlyMemory<byte> arguments, CancellationToken cancel)
    {
        ExpelRequest request = ExpelRequest.Decode(arguments.Span);
        using TimeLimit limit = time.Limit(request.Limit, cancel);
        string reason = "";
        try
        {
            while (true)
            {
                try
                {
                    return await AnswerOnceAsync(request, limit.Token);
                }
                catch (PeerException moving) when (request.Hops == 0 && moving.Code is (PeerErrors.NotALeader or PeerErrors.LeaderUnknown))
                {
                    // to be expelled twice is no harm
                    reason = $": {moving.Message}";
                    await time.WaitAsync(RetryPause, limit.Token);
                }
            }
        }
        catch (OperationCanceledException) when (!cancel.IsCancellationRequested)
        {
            throw JoinRules.Refused($"expel confirmation didn't arrive in time{reason}");
        }
    }

    private async ValueTask<ReadOnlyMemory<byte>> AnswerOnceAsync(ExpelRequest request, CancellationToken cancel)
    {
        if (route.AddressToAsk(request.Hops) is { } leader)
        {
            return await route.SendOnAsync(leader, Procedure, (request with { Hops = request.Hops + 1 }).Encode(), cancel);
        }

        try
        {
            await ExpelAsync(request, cancel);
            return new byte[] { 0xc0 };
        }
        catch (CatalogUnavailableException problem)
        {
            throw JoinRules.Refused(problem.Message, PeerErrors.LeaderUnknown);
        }
    }

    private async ValueTask ExpelAsync(ExpelRequest request, CancellationToken cancel)
    {
        CatalogImage image = await catalog.ReadBarrierAsync(cancel);
        while (ExpelRules.Decide(ClusterModel.From(image), request, time.GetUtcNow()) is { } proposal)
        {
            await catalog.ProposeAsync(proposal.Build(chance.NextUuid()), cancel);
            image = await catalog.ReadBarrierAsync(cancel);
        }

        while (ClusterModel.From(image).FindInstance(request.InstanceUuid) is { IsExpelled: false })
        {
            image = await catalog.WaitBeyondAsync(image.Index, cancel);
        }
    }
}
