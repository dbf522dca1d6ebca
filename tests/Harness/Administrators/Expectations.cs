namespace Picodata.Harness.Administrators;

/// <summary>
/// What each directory and each cluster may claim. Knows nothing of files: only what clients were told, and what was copied from where.
///
/// M1 A cluster, told by its UUID, shows every row that it has acknowledged, and none that nobody wrote to it.
/// M2 A copy holds what was acknowledged when the copying began, and nothing of what its target held before; unless that goes on from it, and the tool has left it there.
/// M3 A cluster that begins has all that the directories held that it begins with.
/// M4 All instances of one cluster show the same rows: there are never two of one UUID.
/// M5 A directory that nobody has spoilt is not refused for what its files look like.
/// M6 A restore that does not say otherwise has the rows of its backup, and with the archive all that their cluster has acknowledged.
/// </summary>
public sealed class Expectations
{
    private readonly Dictionary<Guid, Rows> clusters = [];
    private readonly Dictionary<string, Rows> held = [];
    private readonly Dictionary<string, string> spoilt = [];

    /// <summary>All that was ever sent to a cluster.</summary>
    private readonly Dictionary<Guid, Rows> written = [];

    /// <summary>The cluster that an instance was in when it was seen last.</summary>
    private readonly Dictionary<string, Guid> members = [];

    /// <summary>The cluster that wrote a directory's rows, also of copies.</summary>
    private readonly Dictionary<string, Guid> writers = [];

    /// <summary>Instances that serve, and whether they keep the rows themselves.</summary>
    private readonly Dictionary<string, bool> serving = [];

    /// <summary>The newest one that was asked for.</summary>
    public MadeBackup? Backup { get; private set; }

    /// <summary>What the files of a directory lead to, whatever else there is.</summary>
    public Rows Held(string directory) => held.GetValueOrDefault(directory, Rows.None);

    /// <summary>Some directory holds rows for sure; else there is nothing to be had.</summary>
    public bool HasAnyRows => held.Values.Any(rows => !rows.Sure.IsEmpty);

    /// <summary>What somebody has done to a directory, so that its start may be refused; null: nothing.</summary>
    public string? SpoiltBy(string directory) => spoilt.GetValueOrDefault(directory);

    /// <summary>Clients have sent rows through an instance, and some were acknowledged.</summary>
    public void Wrote(string directory, IEnumerable<int> sent, IEnumerable<int> acknowledged)
    {
        Guid cluster = members[directory];
        clusters[cluster] = clusters[cluster].And(new Rows([.. acknowledged], [.. sent, .. acknowledged]));
        written[cluster] = written.GetValueOrDefault(cluster, Rows.None).And(new Rows([], [.. sent]));
        Follow(cluster);
    }

    /// <summary>The instance ends: what it holds stays as it is.</summary>
    public void Ended(string directory) => serving.Remove(directory);

    /// <param name="begun">What the source held when the copying began.</param>
    /// <param name="isMixed">The target held other files, and some may be there still.</param>
    public void Copied(string from, string to, Rows begun, bool isMixed)
    {
        // an older copy over files that go on from it may lead to all that these have
        bool goesOn = isMixed && begun.Sure.IsSubsetOf(Held(to).Possible);
        Rows before = goesOn ? Held(to) : Rows.None;
        Removed(to);
        held[to] = begun with { Possible = Held(from).Possible.Union(before.Possible) };
        if (writers.TryGetValue(from, out Guid writer))
        {
            writers[to] = writer;
        }

        if (isMixed)
        {
            spoilt[to] = "it was copied over other files";
        }
        else if (SpoiltBy(from) is { } reason)
        {
            spoilt[to] = reason;
        }
    }

    public void BackedUp(string directory, string name) => Backup = new MadeBackup(name, members[directory], clusters[members[directory]]);

    /// <summary>What the archive of a cluster leads to. Rows that the cluster has given up may still be there.</summary>
    public Rows Archived(Guid cluster) => clusters[cluster].And(Backup!.Rows with { Sure = [] }).And(written.GetValueOrDefault(cluster, Rows.None));

    public void Restored(string directory, Rows rows)
    {
        Removed(directory);
        held[directory] = rows;
    }

    public void Removed(string directory)
    {
        held.Remove(directory);
        spoilt.Remove(directory);
        members.Remove(directory);
        writers.Remove(directory);
    }

    public void Spoil(string directory, string reason) => spoilt[directory] = reason;

    /// <summary>The administrator was told that rows of a directory will be missing, and has said to go on without them. What other members of the cluster hold is not given up.</summary>
    public void GiveUp(string directory)
    {
        held[directory] = Held(directory) with { Sure = [] };
        if (members.TryGetValue(directory, out Guid cluster))
        {
            GoOnWith(cluster, members.Where(pair => pair.Value == cluster).Select(pair => pair.Key));
        }
    }

    /// <summary>The administrator keeps one of the histories in a directory, and was told how far it goes.</summary>
    public void KeepEither(string directory)
    {
        held[directory] = written.Values.Aggregate(Held(directory), (all, each) => all.And(each));
        GiveUp(directory);
    }

    /// <summary>The administrator was told what may be missing, and has said that the cluster goes on with what these directories hold.</summary>
    public void GoOnWith(IReadOnlyCollection<string> directories)
    {
        foreach (IGrouping<Guid, string> cluster in directories.Where(writers.ContainsKey).GroupBy(directory => writers[directory]))
        {
            GoOnWith(cluster.Key, cluster);
        }
    }

    /// <summary>What instances show that serve: what is wrong, or null.</summary>
    public string? Judge(IReadOnlyDictionary<string, Content> shown)
    {
        foreach (IGrouping<Guid, KeyValuePair<string, Content>> cluster in shown.GroupBy(pair => pair.Value.Cluster))
        {
            bool isKnown = clusters.TryGetValue(cluster.Key, out Rows? expected);
            expected ??= cluster.Select(pair => Held(pair.Key)).Aggregate(Rows.None, (all, each) => all.And(each));
            foreach ((string directory, Content content) in cluster)
            {
                if (expected.Compare(content.Rows) is { } wrong)
                {
                    return $"{directory} serves {(isKnown ? "a cluster that is known" : "a cluster that has begun with it")}, {cluster.Key:D}, and its rows are {wrong}";
                }

                // what was under way is decided now, for all
                expected = Rows.Exactly(content.Rows);
                members[directory] = writers[directory] = cluster.Key;
                serving[directory] = content.HoldsRows;
                spoilt.Remove(directory);
                held[directory] = content.HoldsRows ? expected : Rows.None;
            }

            clusters[cluster.Key] = expected;
        }

        return null;
    }

    private void GoOnWith(Guid cluster, IEnumerable<string> directories) =>
        clusters[cluster] = clusters[cluster] with { Sure = directories.Select(Held).Aggregate(Rows.None, (all, each) => all.And(each)).Sure };

    /// <summary>Members that serve have all rows of their cluster.</summary>
    private void Follow(Guid cluster)
    {
        foreach ((string directory, _) in serving.Where(pair => pair.Value && members[pair.Key] == cluster))
        {
            held[directory] = clusters[cluster];
        }
    }
}
