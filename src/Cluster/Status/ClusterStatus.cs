using System.Collections.Immutable;
using System.Globalization;
using System.Text;
using Picodata.Replication;

namespace Picodata.Cluster;

/// <summary>
/// The text of <c>picodata status</c>: Picodata's output, then, for each replicaset, primary, in-sync set and lag, and what the cluster would
/// survive. Pure.
/// </summary>
public static class ClusterStatus
{
    /// <summary>Picodata's part: everything up to the instances' rows.</summary>
    public static string Instances(ClusterModel model) => Instances(model, State);

    private static string Instances(ClusterModel model, Func<InstanceRow, string> stateOf)
    {
        var text = new StringBuilder();
        text.Append(CultureInfo.InvariantCulture, $" CLUSTER NAME: {model.ClusterName}\n CLUSTER UUID: {model.ClusterUuid:D}\n");
        InstanceRow[] rows = [.. model.Instances.Values.Where(row => !row.IsExpelled)];
        int nameWidth = rows.Select(row => row.Name.Length).Append(4).Max() + 3, stateWidth = rows.Select(row => stateOf(row).Length).Append(5).Max() + 3;
        foreach (var block in rows.GroupBy(Heading).OrderBy(group => group.Key, StringComparer.Ordinal))
        {
            text.Append(CultureInfo.InvariantCulture, $" TIER/DOMAIN: {block.Key}\n\n");
            text.Append(CultureInfo.InvariantCulture, $" {"name".PadRight(nameWidth)}{"state".PadRight(stateWidth)}{"uuid".PadRight(39)}uri\n");
            foreach (InstanceRow row in block.OrderByDescending(stateOf, StringComparer.Ordinal).ThenBy(row => row.Name, StringComparer.Ordinal))
            {
                text.Append(CultureInfo.InvariantCulture, $" {row.Name.PadRight(nameWidth)}{stateOf(row).PadRight(stateWidth)}{row.Uuid.ToString("D").PadRight(39)}{model.AddressOf(row)}\n");
            }

            text.Append('\n');
        }

        return text.ToString();
    }

    /// <summary>Both parts.</summary>
    /// <param name="sights">What the leader sees; empty until its first heartbeat: then lags and verdicts are not shown.</param>
    /// <param name="voters">iproto addresses of the Raft voters; empty for one whose vote is lost with its files.</param>
    public static string Full(ClusterModel model, IReadOnlyDictionary<string, InstanceSight> sights, ImmutableArray<string> voters)
    {
        var text = new StringBuilder(Instances(model));
        text.Append(" REPLICATION\n\n");
        foreach (ReplicasetRow replicaset in model.Replicasets.Values.Where(row => row.State != ReplicasetState.Expelled))
        {
            AppendReplicaset(text, model, replicaset, sights);
        }

        foreach (string lost in model.Replicasets.Values.Select(row => row.Name).Where(name => LostReplicaset.IsLost(model, name)))
        {
            text.Append(
                CultureInfo.InvariantCulture, $" {lost}: LOST, its buckets refuse reads and writes\n   {LostReplicaset.Advice(lost)}\n");
        }

        foreach ((_, string advice) in PartnerAdvice.For(model))
        {
            text.Append(CultureInfo.InvariantCulture, $" note: {advice}\n");
        }

        AppendBuckets(text, model);
        text.Append("\n SURVIVES THE LOSS OF\n\n");
        text.Append(sights.Count == 0 ? " unknown: the new leader has had no heartbeat yet; run this command again\n" : "");
        foreach (LossVerdict verdict in Losses(model, sights, voters))
        {
            AppendVerdict(text, verdict);
        }

        return text.ToString();
    }

    /// <summary>
    /// What an instance tells that knows no leader. First that the fault may be its own: whoever reads this must not give up rows that others go on with. What it says of others is what it sees
    /// itself; what it knew last stands behind that.
    /// </summary>
    /// <param name="voters">iproto addresses of the Raft voters, as it knows them.</param>
    /// <param name="answers">True for an address that answers this instance.</param>
    /// <param name="lost">Addresses among them whose instances have lost their votes with their files.</param>
    public static string WithoutLeader(ClusterModel model, InstanceRow self, IReadOnlyCollection<string> voters, Func<string, bool> answers, IReadOnlyCollection<string> lost)
    {
        string own = model.AddressOf(self) ?? "";
        InstanceRow[] others = [.. model.Instances.Values.Where(row => !row.IsExpelled && row.Name != self.Name)];
        string[] silent = [.. others.Select(row => model.AddressOf(row)).OfType<string>().Where(address => !answers(address))];
        int present = voters.Count(voter => (voter == own || answers(voter)) && !lost.Contains(voter)), majority = (voters.Count / 2) + 1;
        var text = new StringBuilder();
        text.Append(CultureInfo.InvariantCulture, $" NO LEADER: {self.Name} reaches {present} of {voters.Count} voters{(present == voters.Count ? "" : $", a majority is {majority}")}\n\n");
        text.Append(present >= majority
            ? " A majority is reachable and should elect a leader within seconds. Run this command again; if there is still no leader, see the instances' logs.\n\n"
            : CutOffAdvice.Text(self.Name, silent, [.. lost.Select(address => InstanceAt(model, address))]) + CutOffAdvice.LastResort(own, silent.Length > 0));
        text.Append(Instances(model, row => row.Name == self.Name ? "answers" : model.AddressOf(row) is { } address && answers(address) ? "answers" : "silent"));
        text.Append(CultureInfo.InvariantCulture, $" LAST STATE KNOWN TO {self.Name}: it may be out of date\n\n");
        foreach (ReplicasetRow replicaset in model.Replicasets.Values.Where(row => row.State != ReplicasetState.Expelled))
        {
            text.Append(model.Reigns.TryGetValue(replicaset.Name, out ReignRow? reign)
                ? $" {replicaset.Name}: primary {reign.Primary}, in sync {string.Join(", ", reign.InSync)}\n"
                : $" {replicaset.Name}: no primary yet\n");
        }

        return text.ToString();
    }

    private static string InstanceAt(ClusterModel model, string address) => model.Instances.Values.FirstOrDefault(row => model.AddressOf(row) == address)?.Name ?? address;

    /// <summary>Only heartbeats count: the catalog still calls an instance Online that died before the leader's election.</summary>
    private static bool IsUp(InstanceRow row, IReadOnlyDictionary<string, InstanceSight> sights) =>
        sights.GetValueOrDefault(row.Name) is { IsHeard: true } && row.TargetState.Variant == StateVariant.Online;

    /// <summary>What the cluster would survive now, by what the leader sees.</summary>
    /// <param name="voters">As of <see cref="Full"/>.</param>
    public static ImmutableArray<LossVerdict> Losses(ClusterModel model, IReadOnlyDictionary<string, InstanceSight> sights, ImmutableArray<string> voters) =>
        Survival.Judge(model, voters, row => IsUp(row, sights), row => NeedsCopy(row.Name, sights));

    private static bool NeedsCopy(string name, IReadOnlyDictionary<string, InstanceSight> sights) => sights.TryGetValue(name, out InstanceSight? sight) && sight.Report.Role == ReplicationRole.NeedsCopy;

    private static string Heading(InstanceRow row) => row.FailureDomain.Labels.IsEmpty ? row.Tier : $"{row.Tier}/{row.FailureDomain.Values}";

    private static string State(InstanceRow row) => row.CurrentState.Variant + (row.CurrentState.Variant == row.TargetState.Variant ? "" : "?");

    private static void AppendReplicaset(StringBuilder text, ClusterModel model, ReplicasetRow replicaset, IReadOnlyDictionary<string, InstanceSight> sights)
    {
        TierOptions options = model.OptionsOf(replicaset.Tier);
        text.Append(CultureInfo.InvariantCulture, $" {replicaset.Name}: {RowCodec.Text(replicaset.State)}, {(options.IsAsync ? "async (acknowledged rows may be lost with the primary)" : "sync")}{(options.MinInSync > 1 ? $", min_in_sync {options.MinInSync}" : "")}");
        if (!model.Reigns.TryGetValue(replicaset.Name, out ReignRow? reign))
        {
            text.Append(", no primary yet\n");
            return;
        }

        text.Append(CultureInfo.InvariantCulture, $", primary {reign.Primary} (term {reign.Term})\n");
        long? head = sights.TryGetValue(reign.Primary, out InstanceSight? primary) ? primary.Report.Position.Lsn : null;
        foreach (InstanceRow member in model.MembersOf(replicaset.Name))
        {
            string role = member.Name == reign.Primary ? "primary" : NeedsCopy(member.Name, sights) ? "being copied again" : reign.InSync.Contains(member.Name) ? "in sync" : "not in sync";
            text.Append(CultureInfo.InvariantCulture, $"   {member.Name}: {role}");
            if (sights.TryGetValue(member.Name, out InstanceSight? sight))
            {
                text.Append(CultureInfo.InvariantCulture, $", at {sight.Report.Position}");
                text.Append(member.Name != reign.Primary && head is { } lsn ? string.Create(CultureInfo.InvariantCulture, $", {Math.Max(0, lsn - sight.Report.Position.Lsn)} rows behind") : "");
                text.Append(sight.IsHeard ? "" : string.Create(CultureInfo.InvariantCulture, $", silent for {sight.SilentFor.TotalSeconds:F0} s"));
            }

            text.Append(sight is not null || sights.Count == 0 ? "\n"
                : member.TargetState.Incarnation == 0 ? ", has not finished joining: see its log\n"
                : ", silent since the leader's election\n");
            if (sight is { IsHeard: true, Report.Trouble: { } trouble })
            {
                text.Append(CultureInfo.InvariantCulture, $"     trouble: {trouble}\n");
            }
        }

        if (replicaset.Name != model.DataReplicaset && primary is not null)
        {
            AppendGlobalRows(text, model, primary, sights);
        }

        if (sights.Count > 0 && !reign.InSync.Any(name => sights.TryGetValue(name, out InstanceSight? sight) && sight.IsHeard && !NeedsCopy(name, sights)))
        {
            // whoever came back from an old copy lacks what was acknowledged since: it is never promoted
            string[] away = [.. reign.InSync.Where(name => !NeedsCopy(name, sights))];
            text.Append("   no reachable member has all acknowledged commits: ");
            text.Append(away.Length > 0 ? $"start {string.Join(" or ", away)} again; if it is lost for good" : $"{string.Join(", ", reign.InSync)} was restored from an older copy; if there is no newer copy");
            text.Append(", `picodata recover --plan` shows what would be missing\n");
            if (LostReplicaset.WhyNot(model, replicaset.Name) is null)
            {
                text.Append(CultureInfo.InvariantCulture, $"   if no copy is left, {LostReplicaset.Advice(replicaset.Name)}\n");
            }
        }

        if (reign.InSync.Count < options.MinInSync)
        {
            text.Append(CultureInfo.InvariantCulture, $"   writes are refused: {reign.InSync.Count} in sync, `min_in_sync` is {options.MinInSync}\n");
        }
    }

    /// <summary>How many buckets a replicaset has, and how many are on their way to it and from it.</summary>
    public static (long Here, long Coming, long Going) BucketsOf(ClusterModel model, ReplicasetRow row)
    {
        BucketRow[] buckets = [.. model.Buckets.Where(bucket => bucket.Tier == row.Tier)], moving = [.. buckets.Where(bucket => bucket.State == BucketAssignment.Sending)];
        long here = buckets.Where(bucket => bucket.CurrentReplicaset == row.Name).Sum(bucket => bucket.Count);
        long coming = moving.Where(bucket => bucket.Owner == row.Name).Sum(bucket => bucket.Count), going = moving.Where(bucket => bucket.CurrentReplicaset == row.Name && bucket.Owner != row.Name).Sum(bucket => bucket.Count);
        return (here, coming, going);
    }

    /// <summary>Who owns how much of the sharded tables, and what is on its way.</summary>
    private static void AppendBuckets(StringBuilder text, ClusterModel model)
    {
        if (!model.Rebalances && !model.OtherHolders.Any())
        {
            AppendIdle(text, model);
            return;
        }

        text.Append(CultureInfo.InvariantCulture, $"\n BUCKETS{(model.Rebalances ? "" : $" (not rebalanced: {ClusterModel.RebalancerKey} is false)")}\n\n");
        foreach (ReplicasetRow row in model.Replicasets.Values.Where(row => row.State != ReplicasetState.Expelled && model.Tiers[row.Tier].BucketCount > 0))
        {
            (long here, long coming, long going) = BucketsOf(model, row);
            text.Append(CultureInfo.InvariantCulture, $" {row.Name}: {here} of {model.Tiers[row.Tier].BucketCount}, weight {row.Weight}")
                .Append(coming > 0 ? string.Create(CultureInfo.InvariantCulture, $", {coming} incoming") : "")
                .Append(going > 0 ? string.Create(CultureInfo.InvariantCulture, $", {going} outgoing") : "")
                .Append(here + coming > 0 && model.HoldsRows(row.Name) && !model.HasPlacedTables(row.Name)
                    ? "\n"
                    : $"; {WithoutBuckets(model, row.Name)}\n");
        }
    }

    private static string WithoutBuckets(ClusterModel model, string replicaset) =>
        replicaset == model.DataReplicaset ? "it is the home, and keeps the schema and all tables that are not sharded over several replicasets"
        : model.HasPlacedTables(replicaset) ? "it holds placed databases or schemas"
        : model.HoldsRows(replicaset) ? "statements still use it until all its rows are confirmed to have moved"
        : "it holds no rows: its instances may be expelled";

    /// <summary>Replicasets that could take a share of the home's rows.</summary>
    private static void AppendIdle(StringBuilder text, ClusterModel model)
    {
        string[] idle = [.. model.Replicasets.Values.Where(row => row is { State: ReplicasetState.Ready, Weight: > 0 } && row.Tier == model.HomeTier && row.Name != model.DataReplicaset).Select(row => row.Name)];
        if (idle.Length > 0)
        {
            text.Append(CultureInfo.InvariantCulture, $"\n IDLE: no rows are stored on {string.Join(", ", idle)}. ALTER SYSTEM SET {ClusterModel.RebalancerKey} = true distributes sharded tables over all replicasets;")
                .Append(" after that a copy of one directory holds only part of the rows, and only BACKUP saves them all.\n");
        }
    }

    /// <summary>How old schema, users, settings and global tables are that are read at this replicaset (docs/internals/global-rows.md).</summary>
    private static void AppendGlobalRows(StringBuilder text, ClusterModel model, InstanceSight primary, IReadOnlyDictionary<string, InstanceSight> sights)
    {
        if (model.DataReplicaset is not { } home || !model.Reigns.TryGetValue(home, out ReignRow? reign) || !sights.TryGetValue(reign.Primary, out InstanceSight? source))
        {
            return;
        }

        text.Append(primary.Report.HomeLsn == 0
            ? $"   global rows: none from {home} yet\n"
            : string.Create(CultureInfo.InvariantCulture, $"   global rows: {Math.Max(0, source.Report.CommitLsn - primary.Report.HomeLsn)} rows behind {home}\n"));
    }

    private static void AppendVerdict(StringBuilder text, LossVerdict verdict)
    {
        string costs = string.Join(", ", new[]
        {
            verdict.LostReplicasets.IsEmpty ? null : $"the last in-sync copy of {string.Join(", ", verdict.LostReplicasets)} would be lost",
            verdict.LosesMajority ? "the cluster would lose its majority of voters" : null,
            verdict.ShortenedReplicasets.IsEmpty ? null : $"the last acknowledged rows of {string.Join(", ", verdict.ShortenedReplicasets)} may be lost (async)",
        }.OfType<string>());
        text.Append(CultureInfo.InvariantCulture, $" {verdict.Loss}: {(verdict.IsSurvived ? "yes" : verdict.KeepsService ? "service continues, but " : "no: ")}{costs}\n");
    }
}
