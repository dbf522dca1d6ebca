using Picodata.Cluster;
using Picodata.Core;
using Picodata.Replication;
using Picodata.Sql;
using Picodata.Storage.Scrubbing;

namespace Picodata.Server;

/// <summary>
/// A primary compares its rows with those of its in-sync replicas (docs/internals/scrubbing.md).
///
/// 1. A member gives up its rows only when a majority of the in-sync set agrees on other rows, and the primary is in that majority.
/// 2. So a primary that is outvoted first hands over to a member of the majority.
/// </summary>
internal sealed class ReplicasCheck(InstanceContext here, Membership member, InstanceRows rows) : IScrubCheck
{
    private const string ResultProcedure = ".proc_scrub_fingerprints", DiscardProcedure = ".proc_scrub_discard_rows";

    private static readonly TimeSpan Patience = TimeSpan.FromSeconds(30), AskEvery = TimeSpan.FromMilliseconds(100);

    public string Subject => ScrubResult.Replicas;

    public bool Applies => rows.Data?.Node is { Role: ReplicationRole.Primary, Reign.Members.Length: > 1 }
        && member.AllKnow(ClusterFeature.Scrubbing);

    public void Serve()
    {
        here.Services.Add(ResultProcedure, async (arguments, _) =>
        {
            Task<TableFingerprint[]>? result = rows.Data?.Database.Comparison.ResultOf(JsonMessage.Decode<Guid>(arguments));
            bool isReading = result is { IsCompleted: false };
            return JsonMessage.Encode(new Answer(isReading, result is { IsCompletedSuccessfully: true } ? await result : null));
        });
        here.Services.Add(DiscardProcedure, async (arguments, cancel) =>
            JsonMessage.Encode(await DiscardRowsAsync(JsonMessage.Decode<Order>(arguments), cancel)));
    }

    public async Task<DateTimeOffset?> RunAsync(DateTimeOffset recentEnough, CancellationToken cancel)
    {
        if (rows.Data is not { Node.Reign: { InSync.Count: > 1 } reign } path)
        {
            throw new IOException("no replica is in sync");
        }

        DateTimeOffset began = here.Time.GetUtcNow();
        Guid id = here.Chance.NextUuid();
        await path.Database.Comparison.BeginAsync(id, cancel);
        var members = new Dictionary<string, TableFingerprint[]>();
        foreach (ReplicaMember one in reign.Members.Where(one => reign.InSync.Contains(one.Name)))
        {
            members[one.Name] = one.Name == member.Self.Name && path.Database.Comparison.ResultOf(id) is { } own
                ? await own.WaitAsync(cancel)
                : await AskAsync(one, id, cancel);
        }

        ReplicaVerdict verdict = ReplicaVerdict.Of(members);
        if (verdict.Others.Length == 0)
        {
            here.Scrubs.FoundWhole(Subject, began);
            return here.Time.GetUtcNow();
        }

        here.Scrubs.FoundDamage(Subject, verdict.ToString());
        if (verdict.Right.Length > 0)
        {
            await RepairAsync(verdict.Right.Contains(reign.Primary) ? reign : await HandOverAsync(verdict, cancel), verdict, cancel);
        }

        return null;
    }

    private async Task<TableFingerprint[]> AskAsync(ReplicaMember replica, Guid id, CancellationToken cancel)
    {
        for (long began = here.Time.GetTimestamp(); ; await here.Time.WaitAsync(AskEvery, cancel))
        {
            Answer answer = await CallAsync<Guid, Answer>(replica, ResultProcedure, id, cancel);
            if (answer.Tables is not null)
            {
                return answer.Tables;
            }

            if (!answer.IsReading && here.Time.GetElapsedTime(began) > Patience)
            {
                throw new IOException($"{replica.Name} has not reached the position of the comparison");
            }
        }
    }

    private async Task RepairAsync(Reign reign, ReplicaVerdict verdict, CancellationToken cancel)
    {
        foreach (ReplicaMember wrong in reign.Members.Where(one => verdict.Others.Contains(one.Name)))
        {
            if (!await CallAsync<Order, bool>(wrong, DiscardProcedure, new Order(reign.Term, verdict.ToString()), cancel))
            {
                throw new IOException($"{wrong.Name} does not follow {reign.Primary}");
            }
        }

        here.Scrubs.Repaired(Subject, $"ordered a new copy from {reign.Primary}, because {verdict}");
    }

    private async Task<Reign> HandOverAsync(ReplicaVerdict verdict, CancellationToken cancel)
    {
        ClusterModel model = member.Model;
        ReplicasetRow row = model.Replicasets[member.Self.ReplicasetName];
        row = row with { TargetMaster = verdict.Right[0], TargetConfigVersion = row.TargetConfigVersion + 1 };
        await member.Catalog.ProposeAsync(new ProposalBuilder(model).Put(row).Build(here.Chance.NextUuid()), cancel);
        Reign? Next() =>
            rows.Data?.Node is { Role: ReplicationRole.Following, Reign: { } next } && verdict.Right.Contains(next.Primary) ? next : null;
        await here.UntilAsync(() => Next() is not null, Patience, cancel);
        return Next() ?? throw new IOException($"{verdict.Right[0]} has not taken over as primary");
    }

    private async Task<bool> DiscardRowsAsync(Order order, CancellationToken cancel) =>
        rows.Data is { } path && await path.Node.DiscardRowsAsync(order.Term, order.Reason, member.Directory.DistrustRows, cancel);

    private Task<TAnswer> CallAsync<TQuestion, TAnswer>(ReplicaMember to, string procedure, TQuestion question, CancellationToken cancel) =>
        JsonMessage.CallAsync<TQuestion, TAnswer>(here.Network, to.Address, procedure, question, Patience, cancel);

    private sealed record Answer(bool IsReading, TableFingerprint[]? Tables);

    private sealed record Order(long Term, string Reason);
}
