using System.Collections.Immutable;
using Picodata.Cluster;
using Picodata.Harness.Cluster;
using Picodata.Replication;

namespace Picodata.ClusterUnit.Simulation;

/// <summary>A promise was broken; the message has the seed that repeats it.</summary>
internal sealed class BrokenPromiseException(string message, bool isSafety) : Exception(message)
{
    /// <summary>True: what was promised was broken; false: the healed cluster did not come to rest.</summary>
    public bool IsSafety => isSafety;
}

/// <summary>
/// What must hold at every moment of a simulation, whatever fails. It sees what no member can: all disks, and the newest catalog.
///
/// S1 A row that was acknowledged, or shown to a reader, is in the log of whoever may answer, at its LSN.
/// S2 In a replicaset at most one instance may answer at a time, also one whose process is paused.
/// S3 A term has one primary; terms, epochs and governors only grow, in the catalog and in each process.
/// S4 When a row is acknowledged, the disks of the whole in-sync set hold it, synced, and at least <c>min_in_sync</c> disks do. Who is taken into the set holds all of them.
/// S5 A reader sees everything that was acknowledged before it began to read.
/// S6 Members of a replicaset share no failure domain and are no more than the replication factor; an instance is one row.
/// S7 When a term begins, its predecessor's primary has promised it, on disk, or all that are in sync in it have: nothing more is acknowledged in the old one.
/// S8 Who has told an election where its log ends acknowledges nothing to primaries of lower terms any more, and obeys neither elections of lower terms nor earlier governors.
/// S9 Who follows a primary has the beginning of its log.
/// S10 A process is activated once, however often it asks, as long as it is not found Offline.
/// </summary>
internal sealed class Promises(SimulatedCatalogGroup catalog, IReadOnlyList<Seat> seats, int replicationFactor, int minInSync, Func<string, bool, BrokenPromiseException> broken)
{
    private readonly Dictionary<string, Shard> shards = new(StringComparer.Ordinal);
    private readonly Dictionary<Guid, (Guid Process, InstanceState State)> activations = [];
    private long catalogIndex;
    private double governorTerm;
    private long step;

    /// <summary>Told of somebody who has a part in a reign that the catalog has changed.</summary>
    public Action<Seat> ReignChanged { get; init; } = static _ => { };

    /// <summary>Rows that were acknowledged so far.</summary>
    public long Acknowledged { get; private set; }

    /// <summary>One replicaset.</summary>
    private sealed class Shard(string name)
    {
        public string Name => name;

        /// <summary>Rows by LSN that nobody may lose; those between are there because the last is.</summary>
        public List<ModelRow> Rows { get; } = [];

        public int Last => Rows.Count;

        public Dictionary<long, string> Primaries { get; } = [];

        public long Term { get; set; }

        public long Epoch { get; set; }

        public Seat[] InSync { get; set; } = [];

        public Seat? Primary { get; set; }

        public SimulatedInstance? Ruler { get; set; }

        public long RuledAt { get; set; }
    }

    /// <summary>LSN of the last row that nobody may lose.</summary>
    public int LastOf(SimulatedInstance instance) => ShardOf(instance).Last;

    /// <summary>Behind every event.</summary>
    public void Check(IReadOnlyList<SimulatedInstance> alive)
    {
        step++;
        CheckCatalog();
        for (int index = 0; index < alive.Count; index++)
        {
            SimulatedInstance instance = alive[index];
            if (!instance.IsOpen)
            {
                continue;
            }

            Shard shard = ShardOf(instance);
            if (shard.RuledAt == step)
            {
                throw broken($"S2: two may answer in {shard.Name}: {instance.Name} (term {instance.Node!.PrimaryTerm}) and {shard.Ruler!.Name} (term {shard.Ruler.Node!.PrimaryTerm})", true);
            }

            bool isNew = shard.Ruler != instance;
            shard.Ruler = instance;
            shard.RuledAt = step;
            CheckRows(instance, shard, isNew ? 1 : shard.Last);
        }
    }

    /// <summary>A client was told that its row is there.</summary>
    public void TakeWrite(SimulatedInstance instance, int lsn, long value)
    {
        if (instance.Node!.Disk.Log[lsn - 1].Value != value)
        {
            throw broken($"S1: {instance.Name} acknowledged a row as number {lsn}, and has another one there", true);
        }

        Take(instance, lsn, isWrite: true);
    }

    /// <summary>A client was told that its row is there, or saw everything up to a row.</summary>
    private void Take(SimulatedInstance instance, int lsn, bool isWrite)
    {
        CheckCatalog();
        Shard shard = ShardOf(instance);
        List<ModelRow> log = instance.Node!.Disk.Log;
        string what = isWrite ? "acknowledged" : "shown";
        for (int next = shard.Last; next < lsn; next++)
        {
            shard.Rows.Add(log[next]);
        }

        foreach (Seat seat in shard.InSync)
        {
            // a directory that was put back has lost what it had acknowledged; its instance does not count on it either
            if (!seat.IsOldCopy && (seat.Disk.Synced < lsn || seat.Disk.Log[lsn - 1] != log[lsn - 1]))
            {
                throw broken($"S4: row {lsn} was {what} by {instance.Name} (term {instance.Node.PrimaryTerm}), and {seat.Joined!.Name}, which is in sync, has {seat.Disk.Synced} rows on its disk", true);
            }
        }

        // one that was taken out of the set a moment ago has its copy nevertheless; one whose directory was put back had it when it acknowledged
        int holders = seats.Count(seat => seat.Joined?.ReplicasetName == shard.Name && (seat.IsOldCopy || (seat.Disk.Synced >= lsn && seat.Disk.Log[lsn - 1] == log[lsn - 1])));
        if (isWrite && holders < minInSync)
        {
            throw broken($"S4: row {lsn} was acknowledged by {instance.Name} with {holders} of {minInSync} copies", true);
        }

        Acknowledged += isWrite ? 1 : 0;
    }

    /// <summary>A client has read.</summary>
    /// <param name="due">The last row that was acknowledged before it began.</param>
    /// <param name="seen">The last row that it saw.</param>
    public void TakeRead(SimulatedInstance instance, int due, int seen)
    {
        if (seen < due)
        {
            throw broken($"S5: {instance.Name} showed {seen} rows to a reader when {due} had been acknowledged before", true);
        }

        if (seen > 0)
        {
            Take(instance, seen, isWrite: false);
        }
    }

    /// <summary>An instance has taken a reign over.</summary>
    public void TakeReign(SimulatedInstance instance, Reign reign)
    {
        if (reign.Epoch < instance.Epoch)
        {
            throw broken($"S3: {instance.Name} goes from epoch {instance.Epoch} back to {reign.Epoch}", true);
        }

        instance.Epoch = reign.Epoch;
        if (instance.Node is { PrimaryTerm: > 0 and var term })
        {
            TakePrimary(ShardOf(instance), term, instance.Name);
        }
    }

    /// <summary>At rest: every member has the same log, and all that nobody may lose is in it. Null, or what is different.</summary>
    public string? Difference(IReadOnlyList<SimulatedInstance> alive)
    {
        foreach (IGrouping<Shard, SimulatedInstance> members in alive.GroupBy(ShardOf))
        {
            SimulatedInstance first = members.First();
            if (members.FirstOrDefault(member => member.Node is null || !member.Node.Disk.Log.SequenceEqual(first.Node!.Disk.Log)) is { } other)
            {
                return $"{other.Name} has {other.Node?.Disk.Log.Count} rows, {first.Name} {first.Node?.Disk.Log.Count}, and they are not the same";
            }

            CheckRows(first, members.Key, 1);
        }

        return null;
    }

    private Shard ShardOf(SimulatedInstance instance)
    {
        string name = instance.Seat.Joined!.ReplicasetName;
        if (!shards.TryGetValue(name, out Shard? shard))
        {
            shards[name] = shard = new Shard(name);
        }

        return shard;
    }

    /// <summary>A replica acknowledges rows to the primary of a term.</summary>
    public void TakeAcknowledgement(SimulatedInstance instance, long term)
    {
        if (term < instance.Seat.ToldTerm)
        {
            throw broken($"S8: {instance.Name} acknowledges rows to the primary of term {term}, and has promised term {instance.Seat.ToldTerm} to an election", true);
        }
    }

    /// <summary>A process, or its machine, has died.</summary>
    public void CheckDisk(Seat seat)
    {
        if (!seat.IsOldCopy && seat.Joined is { } row && shards.TryGetValue(row.ReplicasetName, out Shard? shard) && shard.InSync.Contains(seat))
        {
            CheckCopy(seat, shard, "has lost");
        }
    }

    private void CheckCopy(Seat seat, Shard shard, string what)
    {
        if (seat.Disk.Synced < shard.Last || !seat.Disk.Log.Take(shard.Last).SequenceEqual(shard.Rows))
        {
            throw broken($"S4: {seat.Joined!.Name}, which is in sync, {what} some of the {shard.Last} rows that clients were told of", true);
        }
    }

    private void TakePrimary(Shard shard, long term, string name)
    {
        if (!shard.Primaries.TryAdd(term, name) && shard.Primaries[term] != name)
        {
            throw broken($"S3: term {term} of {shard.Name} has two primaries: {name} and {shard.Primaries[term]}", true);
        }
    }

    /// <summary>A primary sends its rows to a member, behind those that it has.</summary>
    public void TakeFollower(SimulatedInstance primary, string member, int upto)
    {
        ModelDisk disk = seats.First(seat => seat.Joined?.Name == member).Disk;
        if (disk.Promise > primary.Node!.PrimaryTerm)
        {
            // a primary that was paused finds a stream that was asked for long ago: whoever did has gone on, and takes nothing of this term any more (S8)
            return;
        }

        List<ModelRow> mine = primary.Node.Disk.Log, other = disk.Log;
        for (int index = 0; index < upto && index < other.Count; index++)
        {
            if (other[index] != mine[index])
            {
                throw broken($"S9: {member} follows {primary.Name} (term {primary.Node.PrimaryTerm}) from row {upto} on, and row {index + 1} is not the same", true);
            }
        }
    }

    private void CheckRows(SimulatedInstance instance, Shard shard, int from)
    {
        List<ModelRow> log = instance.Node!.Disk.Log;
        for (int lsn = Math.Max(1, from); lsn <= shard.Last; lsn++)
        {
            if (log.Count < lsn || log[lsn - 1] != shard.Rows[lsn - 1])
            {
                throw broken($"S1: {instance.Name} (term {instance.Node.PrimaryTerm}) ends at {log.Count} and does not hold row {lsn}, which a client was told of", true);
            }
        }
    }

    private void CheckCatalog()
    {
        if (catalog.Newest.Index == catalogIndex)
        {
            return;
        }

        catalogIndex = catalog.Newest.Index;
        ClusterModel model = ClusterModel.From(catalog.Newest);
        double governor = model.NumberProperty(GovernorLoop.GovernorKey) ?? 0;
        if (governor < governorTerm)
        {
            throw broken($"S3: governor {governorTerm} was in office, and now governor {governor} is", true);
        }

        governorTerm = governor;
        foreach (InstanceRow row in model.Instances.Values)
        {
            CheckActivation(row, model.ProcessOf(row.Uuid).Process);
        }

        foreach (ReignRow reign in model.Reigns.Values)
        {
            if (!shards.TryGetValue(reign.Replicaset, out Shard? shard))
            {
                shards[reign.Replicaset] = shard = new Shard(reign.Replicaset);
            }

            if (reign.Term < shard.Term || reign.Epoch < shard.Epoch)
            {
                throw broken($"S3: {reign.Replicaset} went from term {shard.Term}, epoch {shard.Epoch} to term {reign.Term}, epoch {reign.Epoch}", true);
            }

            if (reign.Epoch > shard.Epoch)
            {
                CheckReign(shard, reign);
            }
        }

        CheckPlaces(model);
    }

    private void CheckActivation(InstanceRow row, Guid process)
    {
        (Guid Process, InstanceState State) before = activations.GetValueOrDefault(row.Uuid);
        if (row.TargetState.Incarnation > before.State.Incarnation && before.State is { Variant: StateVariant.Online, Incarnation: > 0 } && process == before.Process)
        {
            throw broken($"S10: {row.Name} was activated as {before.State}, and once more as {row.TargetState} for the same process", true);
        }

        activations[row.Uuid] = (process, row.TargetState);
    }

    /// <summary>The catalog has changed a reign.</summary>
    private void CheckReign(Shard shard, ReignRow reign)
    {
        TakePrimary(shard, reign.Term, reign.Primary);
        Seat[] before = shard.InSync;
        shard.InSync = [.. seats.Where(seat => reign.InSync.Contains(seat.Joined?.Name ?? ""))];
        if (reign.Term > shard.Term && shard.Term > 0)
        {
            CheckPromised(shard, reign);
        }

        shard.Primary = seats.First(seat => seat.Joined?.Name == reign.Primary);
        (shard.Term, shard.Epoch) = (reign.Term, reign.Epoch);
        foreach (Seat seat in shard.InSync.Where(seat => !seat.IsOldCopy && !before.Contains(seat)))
        {
            CheckCopy(seat, shard, "never had");
        }

        ReignChanged(before.Length == 1 || reign.Epoch % 2 == 0 ? shard.Primary : shard.InSync[(int)(reign.Epoch / 2 % shard.InSync.Length)]);
    }

    /// <summary>S7: a term begins while the last one is that of <see cref="Shard.Primary"/>.</summary>
    private void CheckPromised(Shard shard, ReignRow reign)
    {
        if (!seats.Any(seat => seat.Asked.Governor == governorTerm && seat.Asked.Term >= reign.Term))
        {
            throw broken($"S7: term {reign.Term} of {shard.Name} begins, and governor {governorTerm}, which is in office, has asked nobody for it", true);
        }

        if (!HasPromised(shard.Primary!) && shard.InSync.FirstOrDefault(seat => !HasPromised(seat)) is { } free)
        {
            throw broken($"S7: term {reign.Term} of {shard.Name} begins, neither {shard.Primary!.Joined!.Name}, which was primary, nor {free.Joined!.Name}, which is in sync, has promised it", true);
        }

        bool HasPromised(Seat seat) => seat.IsOldCopy || seat.Disk.Promise >= reign.Term;
    }

    private void CheckPlaces(ClusterModel model)
    {
        if (model.Instances.Count > seats.Count || catalog.Voters.Length > 3)
        {
            throw broken($"S6: {model.Instances.Count} instances and {catalog.Voters.Length} voters of {seats.Count} processes", true);
        }

        if (model.Instances.Values.FirstOrDefault(row => seats.All(seat => seat.Uuid != row.Uuid)) is { } unknown)
        {
            throw broken($"S6: there is an instance {unknown.Name}, and nobody has asked for it", true);
        }

        foreach (string replicaset in model.Replicasets.Keys)
        {
            Seat[] members = [.. model.MembersOf(replicaset).Select(row => seats.First(seat => seat.Uuid == row.Uuid))];
            if (members.Length > replicationFactor || members.Select(seat => seat.Domain).Distinct().Count() < members.Length)
            {
                throw broken($"S6: {replicaset} has {members.Length} members in {string.Join(" and ", members.Select(seat => seat.Domain))}", true);
            }
        }
    }
}
