using Picodata.Sql;
using Picodata.Storage;
using Picodata.Storage.Files;

namespace Picodata.Sharding;

/// <summary>
/// Reads rows and runs fragments for one transaction, at the places of its statement's views. <see cref="IShardedTransaction"/> documents
/// the members.
/// </summary>
internal sealed class SpreadReads(
    ICoordinator coordinator, Transaction local, TransactionPlaces places, StatementViews views, WriteRouter router)
{
    private ShardedStatement Statement => places.Statement;

    private string Here => coordinator.Here;

    public bool TryGet(SpreadTable table, uint indexId, ReadOnlySpan<byte> key, out ReadOnlySpan<byte> tuple)
    {
        string[] owners = [.. BucketOf(table, indexId, key) is { } bucket ? OwnersAt(table, bucket) : views.ReachOf(table).Owners];
        if (!owners.Contains(Here) || !local.TryGet(table.SpaceId, indexId, key, out tuple))
        {
            return TryGetElsewhere(owners, table.SpaceId, indexId, key.ToArray(), isLatest: false, out tuple);
        }

        MeterOf(Here)?.CountRow(tuple.Length);
        return true;
    }

    public bool TryGetLatest(SpreadTable table, uint indexId, ReadOnlySpan<byte> key, out ReadOnlySpan<byte> tuple)
    {
        ShardMap map = coordinator.Maps.Newest(local, table);
        int? bucket = BucketOf(table, indexId, key);
        string[] owners = bucket is { } only ? [map.OwnerOf(only)] : [.. map.Owners];
        Array.ForEach(owners, router.WaitApplied);
        if (owners.Contains(Here))
        {
            router.WaitForParts(table, bucket ?? SpreadTable.AllBuckets);
            if (local.TryGetLatest(table.SpaceId, indexId, key, out tuple))
            {
                return true;
            }
        }

        return TryGetElsewhere(owners, table.SpaceId, indexId, key.ToArray(), isLatest: true, out tuple);
    }

    public IndexCursor OpenCursor(SpreadTable table, uint indexId, in KeyRange range, bool descending)
    {
        HashSet<string> owners = views.ReachOf(table).Owners;
        owners = owners.Count > 1 && BucketOf(table, indexId, in range) is { } bucket ? OwnersAt(table, bucket) : owners;
        if (owners.Count == 1 && owners.Contains(Here))
        {
            return Counted(local.OpenCursor(table.SpaceId, indexId, in range, descending));
        }

        var copy = new KeyRange(range.From.ToArray(), range.FromInclusive, range.To.ToArray(), range.ToInclusive);
        List<IndexCursor> cursors = [.. Others(owners).Select(owner => ScanAt(owner, table.SpaceId, indexId, copy, descending))];
        if (owners.Contains(Here))
        {
            cursors.Add(Counted(local.OpenCursor(table.SpaceId, indexId, in range, descending)));
        }

        return cursors.Count == 1 ? cursors[0] : new PlacesCursor(local.OrderOf(table.SpaceId, indexId), cursors, descending);
    }

    public bool CanLookUp(SpreadTable table) => coordinator.Gate.IsUpgraded && Others(views.ReachOf(table).Owners).Any();

    public IKeyedRows LookUp(SpreadTable table, uint indexId, IReadOnlyList<ReadOnlyMemory<byte>> keys)
    {
        TableReach seen = views.ReachOf(table);
        string[] all = [.. seen.Owners];
        int parts = new MsgPackReader(keys[0].Span).ReadArrayHead();
        IReadOnlyList<int>? positions = PositionsIn(table, indexId);
        bool hasDistributionKey = positions?.All(position => position < parts) == true;
        return new KeyedRows(keys, local.OrderOf(table.SpaceId, indexId), OwnersOfKey, Ask);

        string[] OwnersOfKey(ReadOnlyMemory<byte> key) => !hasDistributionKey ? all
            : seen.Map.OwnerOf(BucketHash.Of(key.Span, positions!, table.BucketCount)) is var owner && seen.Owners.Contains(owner) ? [owner]
            : [];

        Func<KeyRange, IndexCursor> Ask(string owner, ReadOnlyMemory<byte>[] share)
        {
            if (owner == Here)
            {
                return range => Counted(local.OpenCursor(table.SpaceId, indexId, in range, descending: false));
            }

            var pages = new KeyPages(
                share, Statement, rest => CopyAsync(owner, needsView: true, branch => branch.LookUpAsync(table.SpaceId, indexId, rest)));
            return range => pages.TryOpenNext() is { } rows
                ? MeterOf(owner)?.Count(rows) ?? rows
                : ScanAt(owner, table.SpaceId, indexId, range, descending: false);
        }
    }

    public int FindMissing(SpreadTable table, uint indexId, IReadOnlyList<ReadOnlyMemory<byte>> keys) =>
        Statement.Wait(new KeySearch(local, table.SpaceId, indexId).FindMissingAsync(keys, key =>
            views.ReachOf(table).Map.OwnerOf(BucketOf(table, indexId, key.Span)!.Value) is var owner && owner != Here
                ? views.PlaceOf(owner, needsView: true)
                : null));

    public void ConfirmViews(IReadOnlyList<SpreadTable> tables) => Statement.Wait(Task.WhenAll(
        Others(OwnersOf(tables)).Select(owner => RowPages.ConfirmAsync(views.PlaceOf(owner, needsView: true), tables[0].SpaceId))));

    public void TryDefinition(SpreadTable table)
    {
        byte[] description = DefinitionTrial.Describe(local, table.SpaceId);
        AskOwners(table, branch => branch.TryDefinitionAsync(description));
    }

    public void DraftIndex(SpreadTable table, ReadOnlyMemory<byte> indexRow) =>
        AskOwners(table, branch => branch.DraftIndexAsync(indexRow));

    public bool AreTogether(IReadOnlyList<SpreadTable> tables) => OwnersOf(tables).Count() == 1
        || (tables.All(table => table.Replicaset is null) && HaveOneMap(tables));

    public IReadOnlyList<IndexCursor> Run(
        IReadOnlyList<SpreadTable> tables, ShardAccess? only, ReadOnlyMemory<byte> fragment, Func<IndexCursor> atHome)
    {
        string[] owners = [.. only is var (table, bucket, _) ? OwnersAt(table, bucket) : OwnersOf(tables)];
        PlaceCursor[] elsewhere = [.. Others(owners).Select(owner => RunAt(owner, fragment, isHeld: false))];
        return owners.Contains(Here) ? [Counted(atHome()), .. elsewhere] : elsewhere;
    }

    public ExchangePlaces? PlacesOfExchange(IReadOnlyList<SpreadTable> tables)
    {
        if (!HaveOneMap(tables) || !coordinator.MayExchange || !AreTogether(tables))
        {
            return null;
        }

        ShardMap map = views.ReachOf(tables[0]).Map;
        List<string> names = [.. OwnersOf(tables).OrderBy(name => name != Here).ThenBy(name => name, StringComparer.Ordinal)];
        Dictionary<string, int> numbers = names.Index().ToDictionary(place => place.Item, place => place.Index);
        ushort[] placeOfBucket = new ushort[map.BucketCount];
        for (int i = 0; i < placeOfBucket.Length; i++)
        {
            // An owner that the statement does not read has no row that could match, so any place will do for its buckets.
            placeOfBucket[i] = (ushort)numbers.GetValueOrDefault(map.OwnerOf(i + 1), i % names.Count);
        }

        return new ExchangePlaces(names, placeOfBucket);
    }

    public IReadOnlyList<IndexCursor> Run(
        ExchangePlaces exchange, Func<int, byte[]> fragmentFor, Func<byte[], IndexCursor> atHome, bool isHeld)
    {
        List<IndexCursor> cursors =
            [.. exchange.Names.Index().Where(one => one.Item != Here).Select(one => RunAt(one.Item, fragmentFor(one.Index), isHeld))];
        if (exchange.Names[0] == Here)
        {
            IndexCursor own = atHome(fragmentFor(0));
            cursors.Insert(0, isHeld ? own : Counted(own));
        }

        return cursors;
    }

    private void AskOwners(SpreadTable table, Func<IBranch, ValueTask> call) => Statement.Wait(
        Task.WhenAll(Others(views.ReachOf(table).Owners).Select(owner => views.PlaceOf(owner, needsView: true).AskAsync(call))));

    private IEnumerable<string> Others(IEnumerable<string> owners) => owners.Where(owner => owner != Here);

    private IEnumerable<string> OwnersOf(IReadOnlyList<SpreadTable> tables) =>
        tables.SelectMany(table => views.ReachOf(table).Owners).Distinct();

    /// <summary>The owner of a bucket. A statement that does not read there has no use for its rows, and asks where it does read.</summary>
    private HashSet<string> OwnersAt(SpreadTable table, int bucket) =>
        views.ReachOf(table) is var seen && seen.Map.OwnerOf(bucket) is var owner && seen.Owners.Contains(owner) ? [owner] : seen.Owners;

    private bool HaveOneMap(IReadOnlyList<SpreadTable> tables) =>
        tables.All(table => views.ReachOf(tables[0]).Map.IsLike(views.ReachOf(table).Map));

    private PlaceCursor RunAt(string owner, ReadOnlyMemory<byte> fragment, bool isHeld)
    {
        PlaceMeter? meter = MeterOf(owner);
        meter?.CountSent(fragment.Length);
        Place place = views.PlaceOf(owner, needsView: true);
        var cursor = new PlaceCursor(place, (branch, unwanted) => branch.RunAsync(fragment, unwanted), meter, Statement.Cancel)
        {
            IsHeld = isHeld,
            Among = Statement.Fragments,
        };
        Statement.Fragments.Add(cursor);
        return cursor;
    }

    private bool TryGetElsewhere(string[] owners, uint spaceId, uint indexId, byte[] key, bool isLatest, out ReadOnlySpan<byte> tuple)
    {
        Task<byte[]>[] answers = [.. Others(owners).Select(owner => RowAtAsync(owner, spaceId, indexId, key, isLatest))];
        tuple = default;
        foreach (Task<byte[]> answer in answers)
        {
            if (Statement.Wait(answer) is { Length: > 0 } row)
            {
                tuple = row;
            }
        }

        return !tuple.IsEmpty;
    }

    private async Task<byte[]> RowAtAsync(string owner, uint spaceId, uint indexId, byte[] key, bool isLatest)
    {
        PlaceMeter? meter = MeterOf(owner);
        byte[] row = await CopyAsync(owner, needsView: !isLatest, branch => branch.GetAsync(spaceId, indexId, key, isLatest))
            .ConfigureAwait(false);
        (row.Length > 0 ? meter : null)?.CountRow(row.Length);
        return row;
    }

    /// <summary>Makes a call, measures its time, and copies its answer.</summary>
    private Task<byte[]> CopyAsync(string owner, bool needsView, Func<IBranch, ValueTask<ReadOnlyMemory<byte>>> call)
    {
        PlaceMeter? meter = MeterOf(owner);
        return views.PlaceOf(owner, needsView).AskAsync(async branch =>
            (await (meter?.MeasureAsync(() => call(branch)) ?? call(branch)).ConfigureAwait(false)).ToArray());
    }

    private PlaceCursor ScanAt(string owner, uint spaceId, uint indexId, KeyRange range, bool descending) => new(
        views.PlaceOf(owner, needsView: true), (branch, _) => branch.ScanAsync(spaceId, indexId, range, descending), MeterOf(owner),
        Statement.Cancel);

    /// <summary>The bucket of a full key of an index. Null when the index lacks a part of the distribution key.</summary>
    private int? BucketOf(SpreadTable table, uint indexId, ReadOnlySpan<byte> key) =>
        PositionsIn(table, indexId) is { } positions ? BucketHash.Of(key, positions, table.BucketCount) : null;

    /// <summary>Null unless both ends of a range agree in all parts up to the last one of the distribution key.</summary>
    private int? BucketOf(SpreadTable table, uint indexId, in KeyRange range)
    {
        if (range.From.IsEmpty || range.To.IsEmpty || PositionsIn(table, indexId) is not { Count: > 0 } positions)
        {
            return null;
        }

        MsgPackReader from = new(range.From.Span), to = new(range.To.Span);
        int needed = positions.Max() + 1;
        bool agree = from.ReadArrayHead() >= needed && to.ReadArrayHead() >= needed;
        for (int i = 0; agree && i < needed; i++)
        {
            agree = from.ReadRaw().SequenceEqual(to.ReadRaw());
        }

        return agree ? BucketHash.Of(range.From.Span, positions, table.BucketCount) : null;
    }

    /// <inheritdoc cref="SpreadTable.KeyInIndex"/>
    private IReadOnlyList<int>? PositionsIn(SpreadTable table, uint indexId)
    {
        if (indexId == 0)
        {
            return table.KeyInPrimary;
        }

        if (!Statement.KeyPositions.TryGetValue((table.SpaceId, indexId), out int[]? positions))
        {
            IEnumerable<KeyPart> parts = local.Schema.Space(table.SpaceId)?.Index(indexId)?.Parts ?? [];
            positions = table.KeyInIndex(parts.Select(part => part.Path is null ? (int)part.Field : -1));
            Statement.KeyPositions.Add((table.SpaceId, indexId), positions);
        }

        return positions;
    }

    private IndexCursor Counted(IndexCursor localRows) => MeterOf(Here)?.Count(localRows) ?? localRows;

    private PlaceMeter? MeterOf(string owner) =>
        Statement.Meters is { } meters ? meters.GetValueOrDefault(owner) ?? (meters[owner] = new(owner, coordinator.Time)) : null;
}
