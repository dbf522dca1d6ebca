using Picodata.Core;

namespace Picodata.Sql.Commands;

/// <summary>The objects that a request names, with those that belong to them.</summary>
internal sealed class RestoreRoots
{
    public const string PartitionAdvice =
        "restore that table with --table and --as, then DETACH the partition from the copy and ATTACH it. "
        + "For a dropped partition, give --before-transaction with the LSN of its DROP";

    private readonly Dictionary<uint, (CatalogObject Object, ObjectWish Wish)> roots = [];
    private readonly Dictionary<uint, CatalogObject> wholes;

    public RestoreRoots(PastCatalog past, ObjectRequest request)
    {
        (Past, Request) = (past, request);
        if (request.Wishes.DistinctBy(wish => (wish.From.Kind, wish.From.Database, wish.To.Database)).Count() != 1
            || request.Wishes.Any(wish => wish.From.Kind != wish.To.Kind)
            || request.Wishes.DistinctBy(wish => wish.From).Count() < request.Wishes.Count)
        {
            throw new DbException(
                SqlStates.InvalidParameterValue,
                "one restore takes objects of one kind, each named once, from one source database into one target database");
        }

        wholes = past.Objects.Where(one => one.Kind.Scope == KindScope.Whole).ToDictionary(one => one.Oid);
        ILookup<ObjectPath?, CatalogObject> byPath = wholes.Values.ToLookup(past.PathOf);
        foreach (ObjectWish wish in request.Wishes)
        {
            CatalogObject named = byPath[wish.From].FirstOrDefault()
                ?? throw new DbException(SqlStates.UndefinedObject, $"there was no {wish.From.Kind} {wish.From} at that point in time");
            Add(named, wish);
        }

        Database = past.Catalog.Namespaces.FindDatabase(request.Wishes[0].From.Database)!;
        if (Tables.FirstOrDefault(root => root.Table.AwaitedBackup is not null).Table is { } waiting)
        {
            throw new DbException(
                SqlStates.ObjectNotInPrerequisiteState, $"table {waiting.StoredName} was waiting for its rows at that point in time",
                hint: $"restore it from backup {waiting.AwaitedBackup}");
        }
    }

    public PastCatalog Past { get; }

    public ObjectRequest Request { get; }

    /// <summary>The database of the past that the objects are in.</summary>
    public DatabaseDef Database { get; }

    /// <summary>A database comes before its schemas, a schema before its members.</summary>
    public IEnumerable<(CatalogObject Object, ObjectWish Wish)> All => roots.Values;

    public IEnumerable<(TableDef Table, ObjectWish Wish)> Tables =>
        All.Where(root => root.Object.Definition is TableDef).Select(root => ((TableDef)root.Object.Definition!, root.Wish));

    /// <summary>Partitions in a named schema whose topmost table is not restored.</summary>
    public IEnumerable<(CatalogObject Partition, TableDef Root)> Strays =>
        wholes.Values.Where(one => one.Kind == CatalogKind.Partition && Has(one.Schema!.Oid) && !Has(one.Oid))
            .Select(one => (one, RootOf(one)));

    public bool Has(uint oid) => roots.ContainsKey(oid);

    /// <summary>Any object of the past that has an oid of its own; null for other oids.</summary>
    public CatalogObject? Find(uint oid) => wholes.GetValueOrDefault(oid);

    /// <summary>Adds tables that the request does not name. They keep their names.</summary>
    public void Include(IEnumerable<CatalogObject> tables)
    {
        foreach (CatalogObject table in tables)
        {
            ObjectPath path = Past.PathOf(table)!;
            Add(table, new ObjectWish(path, path));
        }
    }

    private void Add(CatalogObject one, ObjectWish wish)
    {
        StackGuard.Check();
        if (one.Kind == CatalogKind.Partition && RootOf(one) is var top && !Has(top.Oid))
        {
            throw new DbException(
                SqlStates.FeatureNotSupported, $"{one.Name} is a partition, and is restored only with {top.StoredName}",
                hint: PartitionAdvice);
        }

        if (!roots.TryAdd(one.Oid, (one, wish)))
        {
            return;
        }

        foreach (CatalogObject member in MembersOf(one))
        {
            Add(member, wish);
        }
    }

    private IEnumerable<CatalogObject> MembersOf(CatalogObject one) => one.Definition switch
    {
        DatabaseDef => wholes.Values.Where(other => other.Definition is SchemaDef schema && schema.Database == one.Oid),
        SchemaDef => wholes.Values.Where(other => other.Schema?.Oid == one.Oid && !GoesWithItsRoot(other)),
        TableDef table =>
            (Past.Catalog.PartitionOf(table)?.Children ?? []).Select(child => wholes[child.Table.Oid]).Concat(Sequences[one.Oid]),
        _ => [],
    };

    private bool GoesWithItsRoot(CatalogObject one) =>
        (one.Definition is SequenceDef sequence ? Find(sequence.OwnerTableOid) : one)?.Kind == CatalogKind.Partition;

    private TableDef RootOf(CatalogObject partition) => Past.Catalog.PartitionOf((TableDef)partition.Definition!)!.Root.Table;

    /// <summary>By the oids of the tables that own them.</summary>
    private ILookup<uint, CatalogObject> Sequences =>
        field ??= wholes.Values.Where(one => one.Kind == CatalogKind.Sequence)
            .ToLookup(one => ((SequenceDef)one.Definition!).OwnerTableOid);
}
