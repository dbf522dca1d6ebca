using System.Diagnostics;
using Picodata.Cluster;
using Picodata.Core;
using Picodata.Replication;
using Picodata.Storage;
using Picodata.Storage.Files;

namespace Picodata.Server;

/// <summary>The part of <c>picodata recover</c> that brings copies of a sharded cluster's directories to one point in time.</summary>
internal sealed class RecoverRewind(PeerReach reach, RecoveryPlan plan, CancellationToken cancel)
{
    private static readonly TimeSpan LookInterval = TimeSpan.FromMilliseconds(250), ReportInterval = TimeSpan.FromSeconds(10);

    /// <summary>The instances read their logs to answer.</summary>
    private static readonly TimeSpan ReadLimit = TimeSpan.FromMinutes(10);

    /// <summary>Finds the last mark that all copies reach, and what going back to it drops. Changes nothing.</summary>
    public async Task<RewindPlan> PlanAsync(bool keepsPartial)
    {
        if (plan.Chosen is not { } home || plan.Kept.IsEmpty)
        {
            return RewindPlan.None;
        }

        RecoveryVoice[] holders = [home, .. plan.Kept];
        if (holders.All(holder => holder.Sight!.SharesRows == false))
        {
            return RewindPlan.None;
        }

        if (!holders.Any(holder => holder.Sight!.AreRowsOld))
        {
            return plan.Lagging is { } lagging ? RewindPlan.Without($"{lagging} may lack commits of its replicaset") : RewindPlan.None;
        }

        if (keepsPartial)
        {
            return RewindPlan.Without($"{RewindPlan.KeepFlag} is given");
        }

        return Array.Find(holders, holder => holder.Sight!.SharesRows is null) is { } old
            ? RewindPlan.Without($"{old.Sight!.Name} runs a version before 0.3.0, which cannot roll back to a mark")
            : await FindMarkAsync(home, holders);
    }

    /// <summary>Returns when all instances have gone back, and answer again.</summary>
    public async Task RunAsync(RewindPlan rewind)
    {
        foreach (RewindStep step in rewind.Steps)
        {
            Console.Out.WriteLine($"\n {step.Holder.Sight!.Name} is rolling back to LSN {step.Position.Lsn} ...");
            try
            {
                await CallAsync(step.Holder, RewindOrder.Procedure, rewind.Order!.Encode());
            }
            catch (PeerException refused) when (refused.Failure != PeerFailure.Unknown)
            {
                throw new ConfigException($"{step.Holder.Sight.Name} did not roll back to the mark: {refused.Message}");
            }
            catch (PeerException)
            {
                // The instance may begin before its answer has left.
            }
        }

        foreach (RewindStep step in rewind.Steps)
        {
            await WaitAsync(step);
        }
    }

    private static InstanceRow RowOf(RecoveryVoice holder) => holder.Sight!.Model.FindInstance(holder.Sight.Uuid)!;

    private static string ReplicasetOf(RecoveryVoice holder) => RowOf(holder).ReplicasetName;

    private async Task<RewindPlan> FindMarkAsync(RecoveryVoice home, RecoveryVoice[] holders)
    {
        RecoveryVoice asked = home;
        try
        {
            var question = new MarkQuestion([.. plan.Kept.Select(
                copy => new CopyEnd(RowOf(copy).ReplicasetUuid, copy.Sight!.Position!.Value, copy.Sight.SharesRows == true))]);
            ReadOnlyMemory<byte> row = await CallAsync(home, MarkQuestion.Procedure, question.Encode());
            if (ClusterMark.Read(SystemSpaces.Schema, row.Span) is not { } mark)
            {
                return RewindPlan.Without("the home's logs have no mark that all copies reach");
            }

            var order = new RewindOrder(plan.Cluster, mark);
            var steps = new List<RewindStep>();
            foreach (RecoveryVoice holder in holders)
            {
                if (order.PlaceOf(ReplicasetOf(asked = holder), ReplicasetOf(home)) is { } place)
                {
                    var cost = new MsgPackReader((await CallAsync(holder, RewindOrder.CostProcedure, order.Encode())).Span);
                    cost.ReadArrayHead();
                    var step = new RewindStep(holder, ReplicasetOf(holder), new ReplicaPosition(place.Term, place.Lsn), cost.ReadInt64());
                    steps.AddRange(cost.ReadBoolean() ? [step] : []);
                }
            }

            return new RewindPlan(order, steps);
        }
        catch (PeerException refused) when (refused.Failure == PeerFailure.Refused)
        {
            return RewindPlan.Without($"{asked.Sight!.Name} cannot roll back to a mark: {refused.Message}");
        }
    }

    private Task<ReadOnlyMemory<byte>> CallAsync(RecoveryVoice holder, string procedure, byte[] arguments) =>
        (reach with { Limit = ReadLimit }).CallAsync(holder.Address, procedure, arguments, cancel);

    private async Task WaitAsync(RewindStep step)
    {
        var watch = Stopwatch.StartNew();
        for (TimeSpan reported = TimeSpan.Zero; ; await Task.Delay(LookInterval, cancel))
        {
            RecoveryVoice now = await RecoverCommand.AskAsync(reach, step.Holder.Address, cancel);
            if (now.Sight?.Position?.Lsn == step.Position.Lsn)
            {
                return;
            }

            if (watch.Elapsed - reported > ReportInterval)
            {
                reported = watch.Elapsed;
                Console.Out.WriteLine($" ... {step.Holder.Sight!.Name} is not ready after {reported.TotalSeconds:F0} s; see its log");
            }
        }
    }
}
