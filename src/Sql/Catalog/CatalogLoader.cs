using System.Runtime.CompilerServices;
using Picodata.Core;
using Picodata.Sql.Routines;
using Picodata.Sql.SystemViews;
using Picodata.Sql.Types;
using Picodata.Storage;
using Picodata.Storage.Files;

namespace Picodata.Sql;

/// <summary>
/// Makes a <see cref="CatalogState"/> from the storage's schema and the rows of system spaces, as one transaction sees them. The statement of
/// the transaction must have begun.
/// </summary>
internal sealed class CatalogLoader
{
    private readonly Transaction transaction;
    private readonly string tier;
    private readonly IReadOnlyList<TableTier> tiers;
    private readonly TableTier defaultTier;
    private readonly DatabaseSchema schema;
    private readonly Dictionary<uint, TableExtras> extras = [];
    private readonly Dictionary<uint, (uint Space, int Ordinal)> sequenceOwners = [];
    private readonly Dictionary<uint, uint> sequenceCreators = [];
    private readonly Dictionary<uint, SequenceNotes> sequenceNotes = [];
    private readonly Dictionary<(uint Database, string Schema, string Name), SequenceDef> sequencesByName = [];
    private readonly Namespaces namespaces = new();
    private readonly Dictionary<uint, SequenceDef> generated = [];
    private readonly List<Relation> relations = [];
    private readonly Dictionary<uint, uint> owners = [];
    private readonly Dictionary<uint, Distribution> distributions = [];
    private readonly HashSet<(uint Schema, string Name)> indexNames = [];
    private readonly Dictionary<uint, byte[]> extraRows = [];
    private readonly List<string> widenedKeys = [];
    private readonly HashSet<(uint Space, int Ordinal)> widened = [];
    private UserTypes? types;
    private bool hasSameTypes;

    /// <summary>What is being loaded, once it is complete.</summary>
    private readonly StrongBox<CatalogSnapshot> loaded = new();

    /// <summary>Tables that are as they were are taken from it: a statement that changes one costs little more with thousands of others.</summary>
    private readonly CatalogState? former;

    private CatalogLoader(Transaction transaction, string tier, IReadOnlyList<TableTier> tiers, CatalogState? former)
    {
        this.former = former;
        this.tier = tier;
        this.tiers = tiers;
        defaultTier = tiers.FirstOrDefault(one => one.IsDefault) ?? tiers[0];
        this.transaction = transaction;
        schema = transaction.Schema;
    }

    /// <param name="tier">The instance's tier.</param>
    /// <param name="tiers">All of the cluster.</param>
    /// <param name="former">Any earlier one; null when there is none.</param>
    public static CatalogState Load(Transaction transaction, string tier, IReadOnlyList<TableTier> tiers, long version, CatalogState? former) =>
        new CatalogLoader(transaction, tier, tiers, former).Load(version);

    /// <summary>First asked for behind the rows of schemas, whose keys come before those of views.</summary>
    private UserTypes Types => types ??= UserTypes.Load(transaction, namespaces, former?.Catalog.Types ?? UserTypes.None);

    private StoredRoutines Stored => field ??= StoredRoutines.Load(transaction, former?.Catalog.StoredRoutines ?? StoredRoutines.None);

    private IReadOnlyDictionary<string, SqlType> TypesByName => Types.ByStoredName;

    private CatalogState Load(long version)
    {
        relations.AddRange(SystemCatalog.Relations);
        ReadSchemaRows();
        hasSameTypes = widenedKeys.SequenceEqual(former?.WidenedKeys ?? []) && Types == former?.Catalog.Types;
        ReadPicoTables();
        ReadSequences();
        foreach (SpaceDef space in schema.Spaces.OrderBy(space => space.Id))
        {
            if (space.Engine == "memtx" && !space.IsView)
            {
                relations.Add(Table(space));
            }
        }

        var catalog = new CatalogSnapshot(version, relations, ReadRoutines(), namespaces) { Types = Types, StoredRoutines = Stored };
        if (widened.Count > 0)
        {
            catalog = new CatalogSnapshot(version, relations.ConvertAll(relation => relation is ViewDef view ? WidenedColumns.Follow(view, catalog) : relation), catalog.AllRoutines, namespaces) { Types = Types, StoredRoutines = Stored };
        }

        loaded.Value = catalog;
        catalog.ShareRowIds();
        return new CatalogState(catalog, UserCatalog.Load(transaction), SystemConfiguration.Load(transaction, tier), extras, schema.Version) { ExtraRows = extraRows, WidenedKeys = widenedKeys };
    }

    // ---- tables

    /// <summary>Tarantool drops a space without a look at our rows.</summary>
    private IEnumerable<ForeignKey> LiveKeys(TableExtras extra) => extra.ForeignKeys.Where(key => schema.Space(key.Space) is not null && schema.Space(key.ParentSpace) is not null);

    private ILookup<uint, ForeignKey> KeysByParent => field ??= extras.Values.SelectMany(LiveKeys).OrderBy(key => key.Oid).ToLookup(key => key.ParentSpace);

    private TableDef Table(SpaceDef space)
    {
        TableExtras extra = extras.GetValueOrDefault(space.Id) ?? TableExtras.None;
        bool isSystem = space.IsSystem;
        (SchemaDef place, string name) = namespaces.Locate(CatalogOids.Table(space.Id), space.Name);
        bool hasSameTriggers = former?.Catalog.FindTableBySpace(space.Id)?.Triggers.SequenceEqual(Stored.TriggersOf(CatalogOids.Table(space.Id))) == true;
        if (hasSameTypes && hasSameTriggers && FormerTable(space, extra, place) is { } same)
        {
            return same;
        }

        List<ColumnDef> columns = Columns(space);
        if (generated.TryGetValue(space.Id, out SequenceDef? sequence) && space.Primary is { } primary && primary.Parts[0].Field < columns.Count)
        {
            int key = primary.Parts[0].Field;
            columns[key] = columns[key] with { DefaultText = columns[key].DefaultText ?? SequenceDdl.NextValueText(sequence.Name, sequence.Schema) };
        }

        uint owner = owners.GetValueOrDefault(space.Id, UserCatalog.Admin);
        foreach (ColumnDef column in columns)
        {
            if (SequenceDdl.SourceOf(column) is { } named && sequencesByName.TryGetValue((place.Database, named.Schema, named.Name), out SequenceDef? source)
                && (source.Owner == owner || source.IsOwnerUnknown))
            {
                source.FilledSpaces.Add(space.Id);
            }
        }

        bool isOurs = columns.Exists(column => !column.IsForeign);
        Distribution distribution = distributions.GetValueOrDefault(space.Id) ?? Distribution.Global;
        TableTier own = tiers.FirstOrDefault(one => one.Name == distribution.Tier) ?? defaultTier; // a backup may come from a cluster with other tiers
        return new TableDef
        {
            Oid = CatalogOids.Table(space.Id),
            Schema = isSystem ? "public" : place.Name,
            SchemaOid = place.Oid,
            Name = name,
            StoredName = space.Name,
            Columns = columns,
            SpaceId = space.Id,
            Space = space,
            Indexes = [.. space.Indexes.Select(index => Index(space, place, index, extra, columns.Count))],
            UnbuiltIndexes = [.. Unbuilt(space, extra).Select(index => Index(space, place, index, extra, columns.Count))],
            Checks = extra.Checks,
            ForeignKeys = [.. LiveKeys(extra)],
            ReferringKeys = [.. KeysByParent[space.Id]],
            RowSecurity = extra.Security,
            PartitionKey = extra.PartitionKey,
            PartitionLink = extra.PartitionLink,
            ReplicaIdentity = extra.ReplicaIdentity,
            Triggers = Stored.TriggersOf(CatalogOids.Table(space.Id)),
            IsSystem = isSystem,
            Owner = owner,
            Distribution = distribution,
            Tier = own.Name,
            IsInDefaultTier = distribution.Tier is null || distribution.Tier == defaultTier.Name,
            BucketCount = own.BucketCount > 0 ? own.BucketCount : 3000,
            IsUnlogged = space.IsTemporary,
            AwaitedBackup = WaitingTables.BackupOf(name, extra),
            IsEmptiedAtCommit = extra.IsEmptiedAtCommit,
            PrimaryKeyName = isOurs ? extra.PrimaryKeyName : space.Primary?.Name,
        };
    }

    /// <summary>The table of the former catalog when nothing that it was made of has changed. One with defaults is made anew: they name sequences.</summary>
    private TableDef? FormerTable(SpaceDef space, TableExtras extra, SchemaDef place)
    {
        if (former?.Catalog.FindTableBySpace(space.Id) is not { } known || !ReferenceEquals(known.Space, space) || !ReferenceEquals(extra, former.ExtrasOf(space.Id))
            || (!space.IsSystem && (known.SchemaOid, known.Schema) != (place.Oid, place.Name)) || generated.ContainsKey(space.Id) || known.Owner != owners.GetValueOrDefault(space.Id, UserCatalog.Admin) || !known.ReferringKeys.SequenceEqual(KeysByParent[space.Id]))
        {
            return null;
        }

        Distribution distribution = distributions.GetValueOrDefault(space.Id) ?? Distribution.Global;
        TableTier own = tiers.FirstOrDefault(one => one.Name == distribution.Tier) ?? defaultTier;
        bool isSame = distribution.Kind == known.Distribution.Kind && distribution.Tier == known.Distribution.Tier && distribution.Columns.SequenceEqual(known.Distribution.Columns)
            && own.Name == known.Tier && (own.BucketCount > 0 ? own.BucketCount : 3000) == known.BucketCount && (distribution.Tier is null || distribution.Tier == defaultTier.Name) == known.IsInDefaultTier
            && known.AllIndexes.All(index => index.IsBuilt && index.Expressions is null)
            && known.Columns.All(column => column.DefaultText is null && !DomainType.IsIn(column.DeclaredType)) && known.Indexes.All(index => index.Name == index.Storage.Name && !indexNames.Contains((place.Oid, index.Name)));
        if (!isSame)
        {
            return null;
        }

        foreach (TableIndex index in known.Indexes)
        {
            indexNames.Add((place.Oid, index.Name));
        }

        return known;
    }

    private List<ColumnDef> Columns(SpaceDef space)
    {
        var columns = new List<ColumnDef>(space.Format.Count);
        for (int i = 0; i < space.Format.Count; i++)
        {
            ColumnDef column = ColumnFormat.Read(space.Format[i], i, TypesByName);
            columns.Add(widened.Contains((space.Id, i)) ? column with { Type = NarrowIntegers.Wide(column.Type) } : column);
        }

        // spaces without a (full) format: fields that indexes name
        int last = space.Indexes.SelectMany(index => index.Parts).Select(part => part.Field).DefaultIfEmpty(-1).Max();
        for (int i = columns.Count; i <= last; i++)
        {
            FieldType type = space.Indexes.SelectMany(index => index.Parts).FirstOrDefault(part => part.Field == i)?.Type ?? FieldType.Any;
            columns.Add(ColumnFormat.Read(new FieldDef($"field{i + 1}", type, true), i, TypesByName));
        }

        return columns;
    }

    private TableIndex Index(SpaceDef space, SchemaDef place, IndexDef index, TableExtras extra, int columns)
    {
        string name = indexNames.Add((place.Oid, index.Name)) ? index.Name : $"{space.Name}_{index.Name}";
        indexNames.Add((place.Oid, name));
        return new TableIndex
        {
            Oid = CatalogOids.Index(space.Id, index.Id),
            Name = name,
            Storage = index,
            Parts = [.. index.Parts.Select(part => new IndexPart(part.Field, part.Descending))],
            IsUnique = index.IsUnique,
            IsPrimary = index.Id == 0,
            Options = extra.Indexes.GetValueOrDefault(index.Id, IndexOptions.None),
            Expressions = extra.Indexes.GetValueOrDefault(index.Id)?.Definition is { IsComputed: true } definition ? ExpressionsOf(loaded, space.Id, definition) : null,
            IsConstraint = extra.UniqueConstraints.Contains(index.Id),
            IsUsable = index.Kind is IndexKind.Tree or IndexKind.Hash && index.Parts.All(part => part.Path is null && part.Collation is 0 or 3 && part.Field < columns),
        };
    }

    /// <summary>Static, so that the index keeps neither the loader nor the former catalog alive.</summary>
    private static Lazy<IndexExpressions> ExpressionsOf(StrongBox<CatalogSnapshot> catalog, uint space, IndexDefinition definition) =>
        new(() => IndexExpressions.Bind(catalog.Value!, catalog.Value!.FindTableBySpace(space)!, definition), LazyThreadSafetyMode.PublicationOnly);

    private static IEnumerable<IndexDef> Unbuilt(SpaceDef space, TableExtras extra) =>
        from index in extra.Indexes
        where index.Value.Definition?.UnbuiltName is not null
        select new IndexDef(space.Id, index.Key, index.Value.Definition!.UnbuiltName!, IndexKind.Tree, false, []) { Tuple = default };

    internal static string Quote(string name) =>
        name.Length > 0 && name.All(c => c is (>= 'a' and <= 'z') or '_' or (>= '0' and <= '9')) && !char.IsAsciiDigit(name[0]) ? name : $"\"{name.Replace("\"", "\"\"")}\"";

    // ---- rows of _schema: views, owners of sequences, extras of tables

    private void ReadSchemaRows()
    {
        Scan(SystemSpaces.Schema, (ref MsgPackReader row, ReadOnlySpan<byte> tuple) =>
        {
            string key = row.ReadString();
            if (namespaces.TryRead(key, ref row))
            {
                return; // these keys sort before those of views, which need them
            }

            if (key.StartsWith("sql:table:", StringComparison.Ordinal))
            {
                uint id = uint.Parse(key.AsSpan(10), System.Globalization.CultureInfo.InvariantCulture);
                bool isSame = former?.ExtraRows.GetValueOrDefault(id) is { } known && tuple.SequenceEqual(known);
                extraRows[id] = isSame ? former!.ExtraRows[id] : tuple.ToArray();
                extras[id] = isSame ? former!.Extras[id] : TableExtras.Read(ref row);
            }
            else if (key.StartsWith(WidenedColumns.Prefix, StringComparison.Ordinal))
            {
                widenedKeys.Add(key);
                widened.Add(WidenedColumns.ColumnOf(key));
            }
            else if (key.StartsWith("sql:view:", StringComparison.Ordinal))
            {
                relations.Add(ViewRow.Read(key[9..], namespaces, ref row, TypesByName));
            }
            else if (key.StartsWith(SequenceRow.CreatorPrefix, StringComparison.Ordinal))
            {
                sequenceCreators[uint.Parse(key.AsSpan(SequenceRow.CreatorPrefix.Length), System.Globalization.CultureInfo.InvariantCulture)] = row.ReadUInt32();
            }
            else if (key.StartsWith(SequenceNotes.Prefix, StringComparison.Ordinal))
            {
                sequenceNotes[uint.Parse(key.AsSpan(SequenceNotes.Prefix.Length), System.Globalization.CultureInfo.InvariantCulture)] = SequenceNotes.Read(ref row);
            }
            else if (key.StartsWith("sql:sequence:", StringComparison.Ordinal))
            {
                row.ReadArrayHead();
                sequenceOwners[uint.Parse(key.AsSpan(13), System.Globalization.CultureInfo.InvariantCulture)] = (row.ReadUInt32(), (int)row.ReadUInt32());
            }
        });
    }

    private void ReadSequences()
    {
        var byId = new Dictionary<uint, SequenceDef>();
        Scan(SystemSpaces.Sequence, (ref MsgPackReader row) =>
        {
            SequenceDef sequence = SequenceRow.Read(ref row, namespaces, sequenceOwners, OwnerOf, sequenceNotes);
            byId[sequence.SequenceId] = sequence;
            sequencesByName[(namespaces.Locate(sequence.Oid, sequence.StoredName).Schema.Database, sequence.Schema, sequence.Name)] = sequence;
            relations.Add(sequence);
        });
        Scan(SystemSpaces.SpaceSequence, (ref MsgPackReader row) =>
        {
            uint space = row.ReadUInt32();
            if (byId.TryGetValue(row.ReadUInt32(), out SequenceDef? sequence))
            {
                generated[space] = sequence;
            }
        });
    }

    /// <summary>That of its table; else who has made it. Earlier releases did not keep that.</summary>
    private uint? OwnerOf(uint sequence, uint space) =>
        space != 0 ? owners.GetValueOrDefault(space, UserCatalog.Admin) : sequenceCreators.TryGetValue(sequence, out uint creator) ? creator : null;

    // ---- Picodata's tables

    private void ReadPicoTables()
    {
        ScanTable(PicoSystemTables.Table, (ref MsgPackReader row) =>
        {
            uint id = row.ReadUInt32();
            row.Skip();
            distributions[id] = DistributionRow.Read(ref row, schema.Space(id));
            row.Skip();
            row.Skip();
            row.Skip();
            row.Skip();
            owners[id] = row.ReadUInt32();
        });
    }

    private List<RoutineDef> ReadRoutines()
    {
        var routines = new List<RoutineDef>();
        ScanTable(PicoSystemTables.Routine, (ref MsgPackReader row) => routines.Add(RoutineRow.Read(ref row, TypesByName)));
        return routines.ConvertAll(routine => namespaces.Locate(routine.Oid, routine.Name) is var (place, name) ? routine with { Schema = place, Name = name } : routine);
    }

    // ---- scanning

    private delegate void RowReader(ref MsgPackReader row);

    /// <param name="row">Stands behind the head of the tuple.</param>
    private delegate void TupleReader(ref MsgPackReader row, ReadOnlySpan<byte> tuple);

    private void ScanTable(SystemTable table, RowReader read)
    {
        if (schema.Space(table.Name) is { } space)
        {
            Scan(space.Id, read);
        }
    }

    private void Scan(uint spaceId, RowReader read) => Scan(spaceId, (ref MsgPackReader row, ReadOnlySpan<byte> _) => read(ref row));

    private void Scan(uint spaceId, TupleReader read)
    {
        if (schema.Space(spaceId)?.Primary is null)
        {
            return;
        }

        using IndexCursor cursor = transaction.OpenCursor(spaceId, 0, KeyRange.All, false);
        while (cursor.MoveNext())
        {
            var row = new MsgPackReader(cursor.Current);
            row.ReadArrayHead();
            read(ref row, cursor.Current);
        }
    }
}
