using Microsoft.Extensions.Logging;
using Picodata.Cluster;
using Picodata.Core;
using Picodata.Sharding;
using Picodata.Sql;
using Picodata.Sql.Execution;
using Picodata.Storage.Files;

namespace Picodata.Server;

/// <summary>The instance's side of <c>picodata settle</c> (docs/internals/settling.md). The home's primary does the work.</summary>
internal sealed class SettleDesk(InstanceContext here, Membership member, SqlInRole sql, LostMembers lost, InstanceAudit news)
{
    private readonly Lock gate = new();

    /// <summary>The pages of the one batch that is being collected.</summary>
    private (Guid Batch, List<ReadOnlyMemory<byte>> Pages) collected = (default, []);

    public static PeerException TryAgain(string reason) => new(PeerFailure.Refused, reason, SettleRequest.TryAgain);

    public void Serve()
    {
        here.Services.Add(SettleRequest.Procedure, SendOnAsync);
        here.Services.Add(SettleRequest.AtHome, AnswerAsync);
    }

    private static bool MayPass(DbException failure) => failure.SqlState is SqlStates.LockNotAvailable or SqlStates.ConnectionFailure
        or SqlStates.SerializationFailure or SqlStates.DeadlockDetected or SqlStates.StatementCompletionUnknown
        or SqlStates.CannotConnectNow or SqlStates.ReadOnlySqlTransaction;

    private static string Describe(SettledTransaction one, string lost)
    {
        string why = one.Reason switch
        {
            SettlementReason.Logged => "decided by an earlier run",
            SettlementReason.Archived => $"the archive of {lost} has its decision",
            SettlementReason.Applied => "another replicaset has applied its part",
            SettlementReason.Unprepared => "another replicaset has no prepared part",
            SettlementReason.Overridden => "requested with --rollback",
            SettlementReason.Presumed =>
                $"PRESUMED: its client may have seen it commit. Its writes at {lost} are missing; --rollback overrides",
            _ => $"it is committed elsewhere; its writes at {lost} come back only if the archive has them",
        };
        string where = one.WaitsAt.Count == 0 ? "" : $" waits at {string.Join(", ", one.WaitsAt)} ({string.Join(", ", one.Tables)})";
        return $"{one.Id}{where}: {(one.IsCommitted ? "commit" : "roll back")}; {why}";
    }

    private static List<LostTable> TablesAt(Coordination reign, string name) =>
    [
        .. reign.Tables.Select(table => (Table: table, Buckets: reign.Settlement.BucketsAt(table, name), Shape: reign.ShapeOf(table)))
            .Where(one => one.Buckets.Count > 0 && one.Shape is not null)
            .Select(one => new LostTable(
                one.Table.SpaceId, one.Table.Name, one.Table.BucketCount, one.Table.KeyFields, one.Buckets, one.Shape!,
                reign.HoldsRows(one.Table)))
            .OrderBy(table => table.SpaceId),
    ];

    /// <summary>Keeps the rows that lie within the bounds, if there are any.</summary>
    private static List<ReadOnlyMemory<byte>> Sift(BoundsSieve? bounds, List<ReadOnlyMemory<byte>> pages, out long outside)
    {
        List<ReadOnlyMemory<byte>> sifted = [];
        outside = 0;
        foreach (ReadOnlyMemory<byte> page in pages)
        {
            var kept = new MsgPackWriter(page.Length);
            for (var reader = new MsgPackReader(page.Span); !reader.AtEnd;)
            {
                ReadOnlySpan<byte> row = reader.ReadRaw();
                bool isWithin = bounds?.Holds(row) != false;
                kept.WriteRaw(isWithin ? row : default);
                outside += isWithin ? 0 : 1;
            }

            sifted.Add(kept.WrittenMemory);
        }

        return sifted;
    }

    private async ValueTask<ReadOnlyMemory<byte>> SendOnAsync(ReadOnlyMemory<byte> arguments, CancellationToken cancel)
    {
        try
        {
            return await (member.HomePrimaryAddress() is { } home
                ? here.Network.CallAsync(home, SettleRequest.AtHome, arguments, cancel)
                : AnswerAsync(arguments, cancel));
        }
        catch (PeerException away) when (away.Failure != PeerFailure.Refused)
        {
            throw TryAgain($"the home's primary or the cluster's leader does not answer: {away.Message}");
        }
    }

    private async ValueTask<ReadOnlyMemory<byte>> AnswerAsync(ReadOnlyMemory<byte> arguments, CancellationToken cancel)
    {
        SettleRequest request = SettleRequest.Decode(arguments.Span);
        Coordination reign = sql.Beside as Coordination ?? throw TryAgain("the home has no primary right now");
        try
        {
            return await reign.RunAsync(ending => TakeAsync(reign, request, ending), cancel);
        }
        catch (DbException failure)
        {
            string text = failure.Hint is null ? failure.Message : $"{failure.Message} ({failure.Hint})";
            throw MayPass(failure) ? TryAgain(text) : new PeerException(PeerFailure.Refused, text);
        }
        catch (CatalogUnavailableException nobody)
        {
            throw TryAgain($"{nobody.Message}; if a majority of the voters is lost, see `picodata recover --plan`");
        }
        catch (OperationCanceledException) when (!cancel.IsCancellationRequested)
        {
            throw TryAgain("the home's primary is changing");
        }
    }

    private async Task<ReadOnlyMemory<byte>> TakeAsync(Coordination reign, SettleRequest request, CancellationToken cancel)
    {
        if (request is { Step: SettleStep.Fill, Page: { } page })
        {
            var answer = new MsgPackWriter(16);
            answer.WriteInt64(await FillAsync(reign, request.Order.Replicaset, page, cancel));
            return answer.WrittenMemory;
        }

        SettleState state = await PlanAsync(reign, request.Order, cancel);
        return request.Step switch
        {
            SettleStep.Plan => state.Encode(),
            SettleStep.Begin => (await BeginAsync(reign, request.Order, state, cancel)).Encode(),
            SettleStep.Finish => (await FinishAsync(reign, request.Order, state, cancel)).Encode(),
            _ => throw new PeerException(PeerFailure.Refused, $"step {request.Step} of {SettleRequest.Procedure} is not known here"),
        };
    }

    private async Task<SettleState> PlanAsync(Coordination reign, SettlementOrder order, CancellationToken cancel)
    {
        string name = order.Replicaset;
        var model = ClusterModel.From(await member.Catalog.ReadBarrierAsync(cancel));
        IReadOnlyList<string> standing = await lost.JudgeAsync(model, name, cancel);
        (IReadOnlyList<SettledTransaction> outcomes, IReadOnlyList<DbException> silent) = await reign.Settlement.PlanAsync(order, cancel);
        return new SettleState(
            model.Replicasets[name].Uuid, LostReplicaset.ClustersOf(model, name),
            [.. standing, .. silent.Select(away => $"{away.Message}. It has to answer; if it is lost too, settle both")],
            TablesAt(reign, name), [.. outcomes.Select(one => Describe(one, name))], [.. outcomes.Select(one => one.Id)], []);
    }

    private async Task<SettleState> BeginAsync(Coordination reign, SettlementOrder order, SettleState plan, CancellationToken cancel)
    {
        string name = order.Replicaset;
        if (!LostReplicaset.IsExpelled(member.Model, name))
        {
            here.Log.LogWarning("the operator expels replicaset {Name} with its rows", name);
        }

        await lost.ExpelAsync(name, cancel);
        string[] outcomes = [.. (await reign.Settlement.EndTransactionsAsync(order, plan.Uuid, cancel)).Select(one => Describe(one, name))];
        Array.ForEach(outcomes, outcome => here.Log.LogWarning("transaction {Outcome}", outcome));
        news.TellMember(
            "settle_replicaset", AuditSeverity.High, member.Self, $"replicaset `{name}` is lost and expelled; its transactions are ended",
            ("replicaset", name), ("replicaset_uuid", $"{plan.Uuid:D}"), ("transactions", string.Join("\n", outcomes)));
        return plan with { Tables = TablesAt(reign, name), Transactions = outcomes, Committed = reign.Settlement.Committed };
    }

    /// <summary>Returns the number of rows that it has left out.</summary>
    private async Task<long> FillAsync(Coordination reign, string name, FillPage page, CancellationToken cancel)
    {
        ClusterModel model = member.Model;
        if (!LostReplicaset.IsExpelled(model, name))
        {
            throw new PeerException(PeerFailure.Refused, $"{name} is not expelled: its buckets are not filled");
        }

        long outside = 0;
        if (Collect(page) is { } pages && reign.Tables.FirstOrDefault(table => table.SpaceId == page.SpaceId) is { } table)
        {
            // A placed table goes where it has been placed since, or else to the home.
            string[] heirs = table.Replicaset is null ? LostReplicaset.Heirs(model, table.Tier) : [];
            if (table.Replicaset is { } placed && PlacementRules.WhyNot(model, placed) is null)
            {
                await reign.Coordinator.ClaimAsync(table, cancel);
                heirs = [.. Enumerable.Repeat(placed, table.BucketCount)];
            }

            Dictionary<int, string> targets = page.Buckets.ToDictionary(
                bucket => bucket, bucket => heirs.ElementAtOrDefault(bucket - 1) ?? member.Self.ReplicasetName);
            await reign.Settlement.FillAsync(table, name, targets, () => Sift(reign.BoundsOf(table), pages, out outside), cancel);
        }

        return outside;
    }

    /// <summary>Gives all pages of a batch with its last one; else null.</summary>
    private List<ReadOnlyMemory<byte>>? Collect(FillPage page)
    {
        lock (gate)
        {
            (Guid batch, List<ReadOnlyMemory<byte>> pages) = page.Number == 0 ? (page.Batch, []) : collected;
            if (batch != page.Batch || pages.Count != page.Number)
            {
                throw TryAgain("the home's primary has changed, or `picodata settle` is running twice");
            }

            pages.Add(page.Rows);
            collected = page.Buckets.Count == 0 ? (batch, pages) : (default, []);
            return page.Buckets.Count == 0 ? null : pages;
        }
    }

    private async Task<SettleState> FinishAsync(Coordination reign, SettlementOrder order, SettleState state, CancellationToken cancel)
    {
        string name = order.Replicaset;
        if (reign.Settlement.HasBuckets(name) || !LostReplicaset.IsExpelled(member.Model, name))
        {
            throw new PeerException(PeerFailure.Refused, $"{name} is not expelled yet, or tables still have buckets there");
        }

        // once the catalog says so, deciders forget it and its name is free
        await reign.Settlement.EndTransactionsAsync(order, state.Uuid, cancel);
        await lost.FinishAsync(name, cancel);
        reign.ForgetObstacles();
        here.Log.LogInformation("replicaset {Name} is settled", name);
        return state;
    }
}
