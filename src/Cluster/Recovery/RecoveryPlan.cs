using System.Collections.Immutable;
using System.Globalization;
using System.Security.Cryptography;
using System.Text;
using Picodata.Core;
using Picodata.Replication;

namespace Picodata.Cluster;

/// <summary>What came from one address: a sight, or why there is none.</summary>
public sealed record RecoveryVoice(string Address, RecoverySight? Sight, string? Silence)
{
    /// <summary>An instance runs at the address, but is not ready to give its sight.</summary>
    public bool IsStarting { get; init; }

    public static RecoveryVoice Failed(string address, Exception failure) =>
        new(address, null, failure.Message) { IsStarting = failure is PeerException { Code: PeerErrors.Uninitialized } };

    /// <summary>Says why there is no sight from an address.</summary>
    /// <param name="lost">The words for an instance that does not run, given the reason if one is known.</param>
    public static string Absence(RecoveryVoice[] voices, string? address, Func<string?, string> lost) =>
        Array.Find(voices, voice => voice.Address == address) is var silent && silent is { IsStarting: true }
            ? $"not ready: {silent.Silence}"
            : lost(silent?.Silence);

    /// <summary>One voice of each instance of each cluster: it may answer at several addresses, and a copy of its directory may run besides. The one with the most rows speaks for it.</summary>
    public static IEnumerable<RecoveryVoice> OfEach(IEnumerable<RecoveryVoice> voices) =>
        voices.GroupBy(voice => voice.Sight is { } sight ? $"{sight.Model.ClusterUuid} {sight.Uuid}" : voice.Address).Select(same => same.OrderByDescending(voice => voice.Sight?.Position).ThenByDescending(voice => voice.Sight?.HasVote).First());
}

/// <summary>
/// What an operator can do when a majority of the voters is gone for good. Pure: made from what could be reached, carried out by others.
///
/// Q1 There is a plan only when the instances that answer are no majority, and none of them has just spoken with one: else the cluster comes back by itself, with
///    everything, and a plan would cost rows. Who was put back from a copy has no vote any more.
/// Q2 The one that goes on is the member of the replicaset with the rows whose log has the highest position. Logs of members are prefixes of each other up to where a
///    newer term began, and a newer term began with everything that was acknowledged: so it holds whatever any other that answers does.
/// Q3 What is said to be missing is what may be missing as far as anybody who answers can know: the lost ones may have gone on without them.
/// Q4 <see cref="Id"/> names the plan: cluster, who goes on, who answered. Another one (somebody came back) has another name, and an order for the old one does nothing.
/// Q5 Where rows are spread over replicasets, the one with the highest position of each comes along with its rows. When there is none of one of them, there is no plan: the new cluster would lack rows.
/// Q6 Further members of replicasets with rows come along too, as replicas: what they have need not be copied again. Only who has no rows joins anew.
/// </summary>
public sealed class RecoveryPlan
{
    private readonly RecoveryVoice[] voices;
    private readonly ClusterModel? model;

    private RecoveryPlan(RecoveryVoice[] voices)
    {
        this.voices = voices;
        RecoverySight[] sights = [.. voices.Select(voice => voice.Sight).OfType<RecoverySight>()];
        if (sights.Length == 0)
        {
            Obstacle = $"no instance answers at {string.Join(", ", voices.Select(voice => voice.Address))}.{string.Concat(voices.Select(voice => $"\n {voice.Address}: {voice.Silence}"))}\n Start the remaining instances as usual (`picodata run`): they wait for the others. Then run this command again.";
            return;
        }

        RecoverySight newest = sights.OrderByDescending(sight => sight.HasMajority).ThenByDescending(sight => sight.Image.Index).First();
        model = newest.Model;
        Present = [.. voices.Where(voice => voice.Sight?.Model.ClusterUuid == Cluster)];
        Voters = RecoverySight.VotersAmong(Present.Select(voice => voice.Sight!));
        Obstacle = ObstacleOf(newest);
        if (Obstacle is null)
        {
            Chosen = Best(model.DataReplicaset);

            // The home's catalog is the one that goes on. In a copy it may be older than the newest, as its bucket maps are.
            ClusterModel home = Chosen?.Sight!.Model ?? model;
            string[] holders = [.. home.OtherHolders.Union(model.OtherHolders.Where(home.Replicasets.ContainsKey))];
            Kept = [.. holders.Select(Best).OfType<RecoveryVoice>()];
            Obstacle = Chosen is null ? Rowless() : holders.FirstOrDefault(name => Best(name) is null) is { } lost ? Incomplete(Chosen.Sight!, lost) : null;
            Chosen = Obstacle is null ? Chosen : null;
            Replicas = Chosen is null || Present.Any(voice => voice.Sight!.Place == Guid.Empty) ? []
                : [.. Present.Where(voice => voice != Chosen && !Kept.Contains(voice) && voice.Sight!.Position is not null
                    && ReplicasetOf(home, voice.Sight) is { } own && (own == home.DataReplicaset || holders.Contains(own)))];
        }
    }

    /// <summary>The cluster that would be given up.</summary>
    public Guid Cluster => model?.ClusterUuid ?? Guid.Empty;

    /// <summary>Those of it that answer.</summary>
    public ImmutableArray<RecoveryVoice> Present { get; } = [];

    /// <summary>The one that goes on with its rows; null when there is nothing to be done, see <see cref="Obstacle"/>.</summary>
    public RecoveryVoice? Chosen { get; }

    /// <summary>Those that go over to the new cluster with their rows of sharded tables, one of each other replicaset that has some.</summary>
    public ImmutableArray<RecoveryVoice> Kept { get; } = [];

    /// <summary>Further members of replicasets with rows: they go over to the new cluster as replicas.</summary>
    public ImmutableArray<RecoveryVoice> Replicas { get; } = [];

    /// <summary>All that go over with their rows, the rulers of their replicasets first.</summary>
    public IEnumerable<RecoveryVoice> ComeAlong => Kept.Concat(Replicas);

    /// <summary>Others that answer: they join the new cluster as new members.</summary>
    public IEnumerable<RecoveryVoice> Followers => Present.Where(voice => voice != Chosen && !ComeAlong.Contains(voice));

    /// <summary>An instance that goes on with its rows although it may lack acknowledged commits; null if there is none.</summary>
    public string? Lagging => Kept.Prepend(Chosen).Select(voice => voice?.Sight).OfType<RecoverySight>().FirstOrDefault(Lags)?.Name;

    /// <summary>Why nothing is to be done here, and what is instead.</summary>
    public string? Obstacle { get; }

    /// <summary>Eight hexadecimal digits (Q4).</summary>
    public string Id => NameOf($"{Cluster:D} {Chosen?.Sight!.Uuid:D} {string.Join(' ', Present.Select(voice => voice.Sight!.Uuid.ToString("D")).Order(StringComparer.Ordinal))}");

    private ImmutableArray<string> Voters { get; } = [];

    public static RecoveryPlan Make(IEnumerable<RecoveryVoice> voices) => new([.. voices]);

    /// <summary>True for an instance whose rows are from a copy, or that may not have been in sync.</summary>
    public bool MayLackCommits(RecoveryVoice holder) => holder.Sight!.AreRowsOld || Lags(holder.Sight);

    /// <summary>The plan for the person who has to decide, without how to order it.</summary>
    public string Text(DateTimeOffset now, RewindPlan? rewind = null)
    {
        rewind ??= RewindPlan.None;
        var text = new StringBuilder();
        if (model is null)
        {
            return text.Append(CultureInfo.InvariantCulture, $" {Obstacle}\n").ToString();
        }

        string votes = Voters.IsEmpty ? "no voter answers: an instance started from a copied directory cannot vote" : $"{VotesPresent()} of {Voters.Length} voters answer; a majority is {Majority}";
        text.Append(CultureInfo.InvariantCulture, $" CLUSTER {model.ClusterName} {Cluster:D}\n {votes}\n\n");
        AppendInstances(text, model, now);
        foreach (RecoveryVoice old in voices.Where(voice => voice.Sight is { } there && RescueRules.Continues(model, there.Model.ClusterUuid)))
        {
            text.Append(CultureInfo.InvariantCulture, $"\n LEFT BEHIND at {old.Address}: {old.Sight!.Name} still runs for cluster {old.Sight.Model.ClusterUuid:D}, which {RescueRules.GivenUp}.\n")
                .Append(" Restart it: it then joins the new cluster, or reports why it cannot. Its directory may hold rows that no other instance has: keep it.\n");
        }

        if (Chosen is not { Sight: { } sight })
        {
            return text.Append(CultureInfo.InvariantCulture, $"\n NOTHING TO RECOVER: {Obstacle}\n").ToString();
        }

        foreach (RecoveryVoice starting in voices.Where(voice => voice.IsStarting))
        {
            text.Append(CultureInfo.InvariantCulture, $"\n WARNING: the instance at {starting.Address} is not ready: {starting.Silence}.\n")
                .Append(" If an earlier recovery has chosen it, wait for it: this plan would found a second cluster.\n");
        }

        text.Append("\n MAY BE MISSING\n");
        foreach (RecoverySight holder in Kept.Select(voice => voice.Sight!).Prepend(sight))
        {
            string missing = !holder.AreRowsOld && rewind.Steps.Any(step => step.Holder.Sight == holder)
                ? $"the commits that it drops below. The directory of {holder.Name} is no copy: make one first, or they are gone."
                : Missing(model, holder, now);
            text.Append(CultureInfo.InvariantCulture, $" {(Kept.IsEmpty ? "" : $"of {ReplicasetOf(model, holder)}: ")}{missing}\n");
        }

        text.Append(rewind.Text(now));
        string[] lost = [.. Lost(model).Select(row => row.Name)];
        text.Append(CultureInfo.InvariantCulture, $"\n STEPS\n 1. {sight.Name} ({Chosen.Address}) creates a new cluster with its rows, up to LSN {rewind.EndOf(Chosen).Lsn} of term {rewind.EndOf(Chosen).Term}\n");
        string[] followers = [.. Followers.Select(voice => voice.Sight!.Name)];
        int step = 2;
        foreach (RecoveryVoice voice in Kept)
        {
            text.Append(CultureInfo.InvariantCulture, $" {step++}. {voice.Sight!.Name} ({voice.Address}) joins the new cluster, with its rows of sharded tables, up to LSN {rewind.EndOf(voice).Lsn} of term {rewind.EndOf(voice).Term}\n");
        }

        if (Replicas.Length > 0)
        {
            text.Append(CultureInfo.InvariantCulture, $" {step++}. {string.Join(", ", Replicas.Select(voice => voice.Sight!.Name))}: join as replicas and keep their rows\n");
        }

        if (followers.Length > 0)
        {
            text.Append(CultureInfo.InvariantCulture, $" {step++}. {string.Join(", ", followers)}: joined again; the old vote is dropped and the old files are moved aside\n");
        }

        if (lost.Length > 0)
        {
            text.Append(CultureInfo.InvariantCulture, $" {step}. excluded permanently: {string.Join(", ", lost)}; if they come back, keep their directories, which may hold newer rows, and start new instances with `--peer {Chosen.Address}`\n");
        }

        return text.Append("\n If the lost machines or newer directories can be brought back, do that instead: with a majority the cluster resumes automatically, and nothing is lost.\n").ToString();
    }

    private int Majority => (Voters.Length / 2) + 1;

    /// <summary>A directory whose copy has taken its place elsewhere still has a vote, which counts no more.</summary>
    private int VotesPresent() => Present.Count(voice => voice.Sight is { HasVote: true } sight && AddressIn(model!, sight) is { } address && Voters.Contains(address)
        && (address == voice.Address || address == AddressIn(sight.Model, sight)));

    private static string? AddressIn(ClusterModel known, RecoverySight sight) => known.FindInstance(sight.Uuid) is { } row ? known.AddressOf(row) : null;

    private string? ObstacleOf(RecoverySight newest) =>
        newest.HasMajority ? $"the cluster is running ({newest.Name} has just reached a majority of its voters). See `picodata status` for details."
        : VotesPresent() >= Majority ? "a majority answers and should elect a leader within seconds. Run this command again; if there is still no leader, see the instances' logs."
        : null;

    private bool Lags(RecoverySight sight) =>
        ReplicasetOf(model!, sight) is { } replicaset && model!.ReignOf(replicaset) is { } reign && reign.Primary != sight.Name
        && (!reign.InSync.Contains(sight.Name) || model.OptionsOf(model.Replicasets[replicaset].Tier).IsAsync);

    private RecoveryVoice? Best(string? replicaset) =>
        Present.Where(voice => voice.Sight is { Position: not null } sight && ReplicasetOf(model!, sight) == replicaset).MaxBy(voice => voice.Sight!.Position);

    private static string? ReplicasetOf(ClusterModel known, RecoverySight sight) => known.FindInstance(sight.Uuid)?.ReplicasetName;

    private string Rowless()
    {
        IEnumerable<string> holders = model!.MembersOf(model.DataReplicaset ?? "").Select(row => $"{row.Name} ({model.AddressOf(row)})");
        return $"no instance that answers holds the rows; they are on {string.Join(", ", holders)}.\n Start one of these, or a copy of its directory (`picodata run --rescue`).\n Without a copy, create a new cluster from a backup (`picodata restore`)."
            + (model.OtherHolders.Any() ? "\n With --with-directory the restore keeps the newest rows of the other replicasets." : "");
    }

    private string Incomplete(RecoverySight home, string lost)
    {
        IEnumerable<string> holders = model!.MembersOf(lost).Select(row => $"{row.Name} ({model.AddressOf(row)})");
        return $"no instance that answers holds the sharded rows of {lost}; they are on {string.Join(", ", holders)}.\n Start one of these: the plan will then include all rows.\n"
            + $" If they are lost for good: `picodata run --rescue={Cluster:D}` in the directory of {home.Name} "
            + $"creates a cluster with only the rows of {model.DataReplicaset}.\n Then {LostReplicaset.Advice(lost)}.";
    }

    private IEnumerable<InstanceRow> Lost(ClusterModel known) => known.Instances.Values.Where(row => !row.IsExpelled && Present.All(voice => voice.Sight!.Uuid != row.Uuid));

    private string Absence(string? address) => RecoveryVoice.Absence(voices, address, why => $"LOST   {why ?? $"no answer at {address}"}");

    private void AppendInstances(StringBuilder text, ClusterModel known, DateTimeOffset now)
    {
        InstanceRow[] rows = [.. known.Instances.Values.Where(row => !row.IsExpelled)];
        int name = rows.Max(row => row.Name.Length) + 2;
        foreach (InstanceRow row in rows)
        {
            RecoveryVoice? voice = Present.FirstOrDefault(voice => voice.Sight!.Uuid == row.Uuid);
            known.Reigns.TryGetValue(row.ReplicasetName, out ReignRow? reign);
            string role = !known.HoldsRows(row.ReplicasetName) ? "no rows" : reign?.Primary == row.Name ? "primary" : reign?.InSync.Contains(row.Name) == true ? "in sync" : "not in sync";
            string state = voice?.Sight is not { } sight ? Absence(known.AddressOf(row))
                : !known.HoldsRows(row.ReplicasetName) ? "answers"
                : sight.Position is { } position ? $"answers  {Rows(sight, position, now)}"
                : "answers  its data is not open: see its log";
            text.Append(CultureInfo.InvariantCulture, $" {row.Name.PadRight(name)}{role.PadRight(13)}{state}\n");
        }
    }

    private string Missing(ClusterModel known, RecoverySight sight, DateTimeOffset now)
    {
        string behind = $"after LSN {sight.Position!.Value.Lsn} ({When(sight.NewestCommit, now)})";
        if (sight.AreRowsOld)
        {
            return $"commits that {sight.Name} acknowledged {behind}: its directory was restored from an older copy.";
        }

        string replicaset = ReplicasetOf(known, sight)!;
        string[] holders = [.. Lost(known).Where(row => row.ReplicasetName == replicaset).Select(row => row.Name)];
        known.Reigns.TryGetValue(replicaset, out ReignRow? reign);
        if (holders.Length == 0)
        {
            return "nothing: all instances that hold rows answer.";
        }

        string with = string.Join(", ", holders);
        bool isAsync = known.OptionsOf(known.Replicasets[replicaset].Tier).IsAsync;
        return isAsync && reign?.Primary != sight.Name ? $"rows {behind} that {reign?.Primary} acknowledged: `replication_mode` is async."
            : sight.Position.Value.Term > (reign?.Term ?? 0) || reign?.InSync.Contains(sight.Name) == true
                ? $"nothing, if {with} died when this cluster stopped: {sight.Name} was in sync.\n If they kept running without it: the commits that they acknowledged {behind}."
                : $"rows {behind}: {sight.Name} was not in sync. The in-sync members have all rows: {string.Join(", ", reign?.InSync ?? [])}.";
    }

    /// <summary>Short enough to be typed.</summary>
    internal static string NameOf(string plan) => Convert.ToHexStringLower(SHA256.HashData(Encoding.UTF8.GetBytes(plan)))[..8];

    internal static string Rows(RecoverySight sight, ReplicaPosition position, DateTimeOffset now) =>
        string.Create(CultureInfo.InvariantCulture, $"LSN {position.Lsn} of term {position.Term}, newest commit {When(sight.NewestCommit, now)}{(sight.AreRowsOld ? "; restored from an older copy" : "")}");

    internal static string When(DateTimeOffset? time, DateTimeOffset now)
    {
        if (time is not { } then)
        {
            return "at an unknown time";
        }

        TimeSpan ago = now - then;
        string distance = ago.TotalHours >= 48 ? $"{ago.TotalDays:F0} days" : ago.TotalMinutes >= 120 ? $"{ago.TotalHours:F0} h" : ago.TotalSeconds >= 120 ? $"{ago.TotalMinutes:F0} min" : $"{Math.Max(0, ago.TotalSeconds):F0} s";
        return string.Create(CultureInfo.InvariantCulture, $"{then.UtcDateTime:yyyy-MM-dd HH:mm:ss} UTC, {distance} ago");
    }
}
