using Picodata.Core;
using Picodata.Storage;
using Picodata.Storage.Files;

namespace Picodata.Backup;

/// <summary>
/// The rows of a cluster whose home is lost, put together from the home's backup and the directories of the other replicasets.
/// Every replicaset gives its newest rows, so they are not of one point in time. Used by one thread.
///
/// G1 The catalog and the global tables come from the replicaset that has followed the home furthest.
/// G2 A bucket that two replicasets have is taken from a directory, not from the backup.
/// G3 Rows that do not fit the newest definition of their table are left out, and reported.
/// G4 A bucket that has moved to a replicaset without a directory comes from the backup of its former owner.
/// G5 Transactions of PREPARE TRANSACTION are left out, and reported. Only the lost log says whether they have ended.
/// </summary>
public sealed class Salvage : IDisposable
{
    private readonly List<string> leftOut = [];
    private readonly ISalvageRules rules;
    private readonly CancellationToken cancel;

    private Salvage(PointInTime point, ISalvageRules rules, CancellationToken cancel) =>
        (Point, this.rules, this.cancel) = (point, rules, cancel);

    /// <summary>Names the backup and the cluster.</summary>
    public PointInTime Point { get; }

    /// <summary>The home's LSN that the catalog has.</summary>
    public long Lsn { get; private set; }

    /// <summary>Where the rows of each replicaset come from, one a line.</summary>
    public IReadOnlyList<string> Origins { get; private set; } = [];

    /// <summary>What is or may be missing, one finding a line. Never empty.</summary>
    public IReadOnlyList<string> LeftOut => leftOut;

    internal ReplayedRows Rows { get; } = new();

    /// <summary>It names the backup, because the restored cluster soon has a newer one, which lacks these rows too.</summary>
    private string Remedy => $"`restore --path {Point.Backup} --table` restores its earlier state";

    /// <summary>Throws <see cref="BackupException"/> or <see cref="CorruptionException"/> if the sources cannot be used.</summary>
    /// <param name="point">What <paramref name="search"/> has found.</param>
    public static Salvage Load(
        IFileSystem files, PointInTimeSearch search, PointInTime point, IReadOnlyList<string> directories, ISalvageRules rules,
        Action<string, long, long> progress, CancellationToken cancel)
    {
        if (point.Manifest.IsMerged)
        {
            throw new BackupException(
                $"{point.Backup} was made while an instance ran a version before 0.3.0, and does not record which rows are the home's: "
                + "restore it without --with-directory");
        }

        var context = new ReplayContext(new UnsealedFiles(files, search.Keys), progress, cancel);
        using var sources = new SalvageSources(context, BackupChain.Read(files, point.Backup, search.Keys), point);
        sources.Load(files, directories, replicaset => search.ArchiveOfPart(point.Cluster, replicaset));
        var salvage = new Salvage(point, rules, cancel);
        try
        {
            salvage.Merge(sources);
            return salvage;
        }
        catch
        {
            salvage.Dispose();
            throw;
        }
    }

    public void Dispose() => Rows.Dispose();

    private void Merge(SalvageSources sources)
    {
        SalvagedReplicaset home = sources.Home, newest = sources.All.Reverse().MaxBy(replicaset => replicaset.HomeLsn)!;
        Lsn = newest.HomeLsn;
        Origins =
        [
            .. sources.All.Select(replicaset => $"sharded rows of {replicaset.Name}: from {replicaset.Origin}"),
            $"definitions, users and global tables: from {newest.Origin}",
        ];
        leftOut.Add(
            $"everything that the home, {home.Name}, committed to its sharded rows after {RecoveryTarget.Format(sources.HomeTime)}. "
            + "Later transactions that also wrote elsewhere are partly restored");
        leftOut.AddRange(sources.LeftOut);
        leftOut.AddRange(SchemaKeys.NamedTransactions(home.Rows).Select(name =>
            $"prepared transaction \"{name}\": it may have ended since, and a second commit would overwrite newer rows"));

        IReadOnlyDictionary<uint, TableBuckets> maps = rules.BucketsOf(newest.Rows);
        Dictionary<uint, Func<ReadOnlySpan<byte>, bool>> missing = MissingBuckets(sources, maps);
        using ReplayedRows? earlier = missing.Count > 0 ? sources.LoadCluster(missing.Keys) : null;
        ILookup<uint, int> known = KnownBuckets(sources, maps);
        using DatabaseImage catalog = newest.Rows.OpenImage();
        HashSet<uint> sharded = [.. catalog.ShardedSpaces().Select(space => space.Id)];
        catalog.Restrict(space => !sharded.Contains(space));
        while (catalog.MoveNext())
        {
            if (!SchemaKeys.IsNamedTransaction(catalog.SpaceId, catalog.Tuple))
            {
                Rows.Add(catalog.SpaceId, catalog.Tuple);
            }
        }

        Rows.OpenImage().Dispose();
        if (newest != home)
        {
            AddHomesOwn(home.Rows, catalog);
        }

        List<TableSource> all =
        [
            .. sources.All.SelectMany(replicaset => SourcesIn(replicaset, sources.Current.Contains(replicaset.Name))),
            .. missing.Where(table => earlier!.CountOf(table.Key) > 0).Select(table => new TableSource(table.Key, earlier!, null, false)
            {
                IsWanted = table.Value,
            }),
        ];
        Func<uint, Func<ReadOnlySpan<byte>, bool>?> bounds = rules.BoundsIn(newest.Rows);
        foreach (IGrouping<uint, TableSource> table in all.GroupBy(source => source.SpaceId))
        {
            AddTable([.. table], catalog, maps.GetValueOrDefault(table.Key), sources.Current, [.. known[table.Key]], bounds(table.Key));
        }
    }

    private static List<TableSource> SourcesIn(SalvagedReplicaset replicaset, bool isCurrent)
    {
        using DatabaseImage image = replicaset.Rows.OpenImage();
        return
        [
            .. image.ShardedSpaces().Where(table => replicaset.Rows.CountOf(table.Id) > 0)
                .Select(table => new TableSource(table.Id, replicaset.Rows, replicaset.Name, isCurrent)),
        ];
    }

    /// <summary>
    /// The buckets that a directory has, even if they are empty. Its own map must agree with the newest, and no prepared part may be left
    /// that could hold their rows.
    /// </summary>
    private ILookup<uint, int> KnownBuckets(SalvageSources sources, IReadOnlyDictionary<uint, TableBuckets> newest) =>
    (
        from replicaset in sources.All
        where sources.Current.Contains(replicaset.Name) && replicaset.Rows.Prepared().Count == 0
        from table in rules.BucketsOf(replicaset.Rows)
        let owners = newest.GetValueOrDefault(table.Key)?.Owners ?? []
        from place in Enumerable.Range(0, Math.Min(owners.Count, table.Value.Owners.Count))
        where owners[place] == replicaset.Name && table.Value.Owners[place] == replicaset.Name
        select (Table: table.Key, Bucket: place + 1)).ToLookup(one => one.Table, one => one.Bucket);

    /// <summary>For each table with buckets of G4, a test of whether a row is in one of them.</summary>
    private Dictionary<uint, Func<ReadOnlySpan<byte>, bool>> MissingBuckets(
        SalvageSources sources, IReadOnlyDictionary<uint, TableBuckets> newest)
    {
        var missing = new Dictionary<uint, Func<ReadOnlySpan<byte>, bool>>();
        foreach ((uint table, TableBuckets then) in rules.BucketsOf(sources.Home.Rows))
        {
            HashSet<int> moved = [];
            for (int bucket = 1; bucket <= then.Owners.Count; bucket++)
            {
                string from = then.Owners[bucket - 1];
                string to = newest.GetValueOrDefault(table)?.Owners.ElementAtOrDefault(bucket - 1) ?? sources.Home.Name;
                if (from != to && from != sources.Home.Name && !sources.Current.Contains(to) && !sources.Lacks(from))
                {
                    moved.Add(bucket);
                }
            }

            if (moved.Count > 0)
            {
                missing[table] = row => moved.Contains(then.BucketOf(row));
            }
        }

        return missing;
    }

    /// <summary>The system rows that other replicasets do not follow: the values of sequences, and the home's notes.</summary>
    private void AddHomesOwn(ReplayedRows home, DatabaseImage catalog)
    {
        using DatabaseImage image = home.OpenImage();
        image.Restrict(space => space is SystemSpaces.Schema or SystemSpaces.SequenceData);
        while (image.MoveNext())
        {
            bool isWanted = image.SpaceId == SystemSpaces.Schema
                ? SchemaKeys.IsOwn(image.Tuple) && !SchemaKeys.IsNamedTransaction(image.SpaceId, image.Tuple)
                : HasSequence(catalog, image.Tuple);
            if (isWanted && !Rows.HasKeyOf(image.SpaceId, image.Tuple))
            {
                Rows.Add(image.SpaceId, image.Tuple);
            }
        }
    }

    private static bool HasSequence(DatabaseImage catalog, ReadOnlySpan<byte> value)
    {
        var row = new MsgPackReader(value);
        row.ReadArrayHead();
        var key = new MsgPackWriter(16);
        key.WriteArrayHead(1);
        key.WriteUInt64(row.ReadUInt64());
        using IndexCursor sequence = catalog.OpenCursor(SystemSpaces.Sequence, KeyRange.Prefix(key.ToArray()));
        return sequence.MoveNext();
    }

    private void AddTable(
        List<TableSource> sources, DatabaseImage catalog, TableBuckets? map, IReadOnlySet<string> current, HashSet<int> known,
        Func<ReadOnlySpan<byte>, bool>? isInBounds)
    {
        uint id = sources[0].SpaceId;
        var fitting = new List<(TableSource Source, SpaceDef Stored)>();
        foreach (TableSource source in sources)
        {
            using DatabaseImage image = source.Rows.OpenImage();
            SpaceDef stored = image.Schema.Space(id)!;
            if (rules.ObstacleOf(image, catalog, id) is { } change)
            {
                string count = source.Replicaset is null ? "the" : $"{source.Rows.CountOf(id)}";
                leftOut.Add($"{count} {source.Describe(stored)}: the table has changed since; {change}. {Remedy}");
            }
            else
            {
                fitting.Add((source, stored));
            }
        }

        if (fitting.Count == 0)
        {
            return;
        }

        SpaceDef newest = catalog.Schema.Space(id)!;
        var sieve = new RowSieve(newest, fitting.ConvertAll(one => one.Stored));
        var table = new SalvagedTable(id, map, current, sieve, Rows, cancel)
        {
            Remedy = Remedy,
            Known = known,
            RowIdField = rules.RowIdFieldOf(newest),
            IsInBounds = isInBounds,
        };
        foreach ((TableSource source, SpaceDef stored) in fitting)
        {
            long before = Rows.CountOf(id);
            using DatabaseImage image = source.Rows.OpenImage();
            leftOut.AddRange(table.Add(image, source.IsCurrent, source.Describe(stored), source.IsWanted));
            if (source.Replicaset is null && Rows.CountOf(id) - before is > 0 and var added)
            {
                leftOut.Add($"all changes after {RecoveryTarget.Format(Point.Time)} to {added} {source.Describe(stored)}");
            }
        }
    }

    /// <summary>Some rows of one table.</summary>
    /// <param name="Replicaset">Null for the whole cluster at <see cref="Point"/>.</param>
    /// <param name="IsCurrent">The rows are from a directory.</param>
    private sealed record TableSource(uint SpaceId, ReplayedRows Rows, string? Replicaset, bool IsCurrent)
    {
        /// <summary>Null for all rows.</summary>
        public Func<ReadOnlySpan<byte>, bool>? IsWanted { get; init; }

        public string Describe(SpaceDef table) => Replicaset is null
            ? $"rows of {table.Name} that have moved to a replicaset without a directory"
            : $"rows of {table.Name} at {Replicaset}";
    }
}
