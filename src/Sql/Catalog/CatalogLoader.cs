using System.Runtime.CompilerServices;
using Picodata.Core;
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
    private readonly Dictionary<string, TableTier> tiers;
    private readonly TableTier defaultTier;
    private readonly DatabaseSchema schema;
    private readonly Dictionary<(uint Database, string Schema, string Name), SequenceDef> sequencesByName = [];
    private readonly Dictionary<uint, SequenceDef> generated = [];
    private readonly List<Relation> relations = [];
    private readonly Dictionary<uint, uint> owners = [];
    private readonly Dictionary<uint, Distribution> distributions = [];
    private readonly HashSet<(uint Schema, string Name)> indexNames = [];
    private readonly HashSet<(uint Space, int Ordinal)> widened;
    private readonly LoadedRows rows;
    private bool hasSameTypes;

    /// <summary>What is being loaded, once it is complete.</summary>
    private readonly StrongBox<CatalogSnapshot> loaded = new();

    /// <summary>Tables that are as they were are taken from it: a statement that changes one costs little more with thousands of others.</summary>
    private readonly CatalogState? former;

    private CatalogLoader(Transaction transaction, string tier, IReadOnlyList<TableTier> tiers, CatalogState? former)
    {
        this.former = former;
        this.tier = tier;
        this.tiers = tiers.ToDictionary(one => one.Name);
        defaultTier = tiers.FirstOrDefault(one => one.IsDefault) ?? tiers[0];
        this.transaction = transaction;
        transaction.OpenView();
        schema = transaction.Schema;
        rows = LoadedRows.Read(transaction, former);
        widened = [.. rows.WidenedKeys.Select(WidenedColumns.ColumnOf)];
    }

    /// <param name="tier">The instance's tier.</param>
    /// <param name="tiers">All of the cluster.</param>
    /// <param name="former">Any earlier one; null when there is none.</param>
    public static CatalogState Load(Transaction transaction, string tier, IReadOnlyList<TableTier> tiers, long version, CatalogState? former, CatalogAdditions additions) =>
        new CatalogLoader(transaction, tier, tiers, former).Load(version, additions);

    private IReadOnlyDictionary<string, SqlType> TypesByName => rows.Types.ByStoredName;

    private CatalogState Load(long version, CatalogAdditions additions)
    {
        relations.AddRange(additions.SystemViews);
        relations.AddRange(rows.Views);
        hasSameTypes = rows.WidenedKeys.SequenceEqual(former?.WidenedKeys ?? []) && rows.Types == former?.Catalog.Types;
        ReadPicoTables();
        ReadSequences();
        SpaceDef[] spaces = [.. schema.Spaces];
        Array.Sort(Array.ConvertAll(spaces, space => space.Id), spaces);
        var tables = new Dictionary<uint, LoadedTable>(spaces.Length);
        indexNames.EnsureCapacity(2 * spaces.Length);
        foreach (SpaceDef space in spaces)
        {
            if (space.Engine == "memtx" && !space.IsView)
            {
                relations.Add((tables[space.Id] = Load(space)).Table);
            }
        }

        var catalog = new CatalogSnapshot(version, relations, ReadRoutines(), rows.Namespaces) { Types = rows.Types, StoredRoutines = rows.Routines };
        if (widened.Count > 0)
        {
            catalog = new CatalogSnapshot(version, relations.ConvertAll(relation => relation is ViewDef view ? additions.RetypeView(view, catalog) : relation), catalog.AllRoutines, rows.Namespaces) { Types = rows.Types, StoredRoutines = rows.Routines };
        }

        loaded.Value = catalog;
        catalog.MarkRowIds();
        return new CatalogState(catalog, UserCatalog.Load(transaction), SystemConfiguration.Load(transaction, tier), rows.Extras, schema.Version)
        {
            ExtraRows = rows.ExtraRows,
            Tables = tables,
            WidenedKeys = rows.WidenedKeys,
            Lsn = transaction.ViewLsn,
        };
    }

    // ---- tables

    /// <summary>Tarantool drops a space without a look at our rows.</summary>
    private IEnumerable<ForeignKey> LiveKeys(TableExtras extra) => extra.ForeignKeys.Where(key => schema.Space(key.Space) is not null && schema.Space(key.ParentSpace) is not null);

    private ILookup<uint, ForeignKey> KeysByParent => field ??= rows.Extras.Values.SelectMany(LiveKeys).OrderBy(key => key.Oid).ToLookup(key => key.ParentSpace);

    private LoadedTable Load(SpaceDef space)
    {
        TableExtras extra = rows.Extras.GetValueOrDefault(space.Id) ?? TableExtras.None;
        (SchemaDef place, string name) = rows.Namespaces.Locate(CatalogOids.Table(space.Id), space.Name);
        LoadedTable table = FormerTable(space, extra, place) ?? new LoadedTable(Table(space, extra, place, name));
        NoteSequences(table, place);
        return table;
    }

    private TableDef Table(SpaceDef space, TableExtras extra, SchemaDef place, string name)
    {
        bool isSystem = space.IsSystem;
        List<ColumnDef> columns = Columns(space);
        if (generated.TryGetValue(space.Id, out SequenceDef? sequence) && space.Primary is { } primary && primary.Parts[0].Field < columns.Count)
        {
            int key = primary.Parts[0].Field;
            columns[key] = columns[key] with { DefaultText = columns[key].DefaultText ?? SequenceDefaults.NextValueText(sequence.Name, sequence.Schema) };
        }

        uint owner = owners.GetValueOrDefault(space.Id, UserCatalog.Admin);
        bool isOurs = columns.Exists(column => !column.IsForeign);
        Distribution distribution = distributions.GetValueOrDefault(space.Id) ?? Distribution.Global;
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
            Indexes = [.. space.Indexes.Select(index => Index(space, place, index, extra, columns))],
            UnbuiltIndexes = [.. Unbuilt(space, extra).Select(index => Index(space, place, index, extra, columns))],
            Checks = extra.Checks,
            ForeignKeys = [.. LiveKeys(extra)],
            ReferringKeys = [.. KeysByParent[space.Id]],
            RowSecurity = extra.Security,
            PartitionKey = extra.PartitionKey,
            PartitionLink = extra.PartitionLink,
            ReplicaIdentity = extra.ReplicaIdentity,
            Triggers = rows.Routines.TriggersOf(CatalogOids.Table(space.Id)),
            IsSystem = isSystem,
            Owner = owner,
            Distribution = distribution,
            Place = PlaceOf(distribution, place, extra),
            IsUnlogged = space.IsTemporary,
            AwaitedBackup = WaitingTables.BackupOf(name, extra),
            IsEmptiedAtCommit = extra.IsEmptiedAtCommit,
            Materialized = extra.Materialized,
            PrimaryKeyName = isOurs ? extra.PrimaryKeyName : space.Primary?.Name,
        };
    }

    /// <summary>Tells the sequences which of the table's defaults draw from them.</summary>
    private void NoteSequences(LoadedTable loaded, SchemaDef place)
    {
        foreach ((string schemaName, string name) in loaded.Sequences)
        {
            if (sequencesByName.TryGetValue((place.Database, schemaName, name), out SequenceDef? source)
                && (source.Owner == loaded.Table.Owner || source.IsOwnerUnknown))
            {
                source.FilledSpaces.Add(loaded.Table.SpaceId);
            }
        }
    }

    /// <summary>The table of the former catalog when nothing that it was made of has changed.</summary>
    private LoadedTable? FormerTable(SpaceDef space, TableExtras extra, SchemaDef place)
    {
        if (!hasSameTypes || former!.Tables.GetValueOrDefault(space.Id) is not { IsReusable: true, Table: var known } same
            || !ReferenceEquals(known.Space, space) || !ReferenceEquals(extra, former.ExtrasOf(space.Id))
            || (!space.IsSystem && (known.SchemaOid, known.Schema) != (place.Oid, place.Name)) || generated.ContainsKey(space.Id)
            || known.Owner != owners.GetValueOrDefault(space.Id, UserCatalog.Admin) || !HasSameLinks(known) || !HasSamePlace(known, place, extra))
        {
            return null;
        }

        for (int i = 0; i < known.Indexes.Count; i++)
        {
            if (!indexNames.Add((place.Oid, known.Indexes[i].Name)))
            {
                indexNames.ExceptWith(known.Indexes.Take(i).Select(index => (place.Oid, index.Name)));
                return null;
            }
        }

        return same;
    }

    private bool HasSameLinks(TableDef known) =>
        known.Triggers.SequenceEqual(rows.Routines.TriggersOf(known.Oid)) && known.ReferringKeys.SequenceEqual(KeysByParent[known.SpaceId]);

    private bool HasSamePlace(TableDef known, SchemaDef place, TableExtras extra)
    {
        Distribution distribution = distributions.GetValueOrDefault(known.SpaceId) ?? Distribution.Global;
        return distribution.Kind == known.Distribution.Kind && distribution.Tier == known.Distribution.Tier
            && distribution.Columns.SequenceEqual(known.Distribution.Columns) && known.Place == PlaceOf(distribution, place, extra);
    }

    private TablePlace PlaceOf(Distribution distribution, SchemaDef place, TableExtras extra)
    {
        // A backup may come from a cluster with other tiers.
        TableTier own = distribution.Tier is { } name ? tiers.GetValueOrDefault(name, defaultTier) : defaultTier;
        return new TablePlace(
            own.Name,
            IsInDefaultTier: distribution.Tier is null || distribution.Tier == defaultTier.Name,
            own.BucketCount > 0 ? own.BucketCount : TablePlace.Default.BucketCount,
            extra.StagedAt ?? ReplicasetOf(distribution, place));
    }

    private string? ReplicasetOf(Distribution distribution, SchemaDef place) =>
        distribution.Kind == DistributionKind.ShardedByColumns ? rows.Namespaces.ReplicasetOf(place) : null;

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

    private TableIndex Index(SpaceDef space, SchemaDef place, IndexDef index, TableExtras extra, IReadOnlyList<ColumnDef> columns)
    {
        string name = indexNames.Add((place.Oid, index.Name)) ? index.Name : $"{space.Name}_{index.Name}";
        indexNames.Add((place.Oid, name));
        return new TableIndex
        {
            Oid = CatalogOids.Index(space.Id, index.Id),
            Name = name,
            Storage = index,
            Parts = [.. index.Parts.Select(part => new IndexPart(part.Field, part.Descending) { Locale = part.Locale })],
            IsUnique = index.IsUnique,
            IsPrimary = index.Id == 0,
            Options = extra.Indexes.GetValueOrDefault(index.Id, IndexOptions.None),
            Computed = extra.Indexes.GetValueOrDefault(index.Id)?.Definition is { IsComputed: true } definition ? new ComputedIndex(loaded, space.Id, definition) : null,
            IsConstraint = extra.UniqueConstraints.Contains(index.Id),
            IsUsable = index.Kind is IndexKind.Tree or IndexKind.Hash
                && index.Parts.All(part =>
                    part.Path is null && part.Field < columns.Count && SpaceRows.HasOrderOf(part, columns[part.Field]))
                && extra.Indexes.GetValueOrDefault(index.Id)?.IsInvalid != true,
        };
    }

    private static IEnumerable<IndexDef> Unbuilt(SpaceDef space, TableExtras extra) =>
        from index in extra.Indexes
        where index.Value.Definition?.UnbuiltName is not null
        select new IndexDef(space.Id, index.Key, index.Value.Definition!.UnbuiltName!, IndexKind.Tree, false, []) { Tuple = default };

    internal static string Quote(string name) =>
        name.Length > 0 && name.All(c => c is (>= 'a' and <= 'z') or '_' or (>= '0' and <= '9')) && !char.IsAsciiDigit(name[0]) ? name : $"\"{name.Replace("\"", "\"\"")}\"";

    // ---- sequences

    private void ReadSequences()
    {
        var byId = new Dictionary<uint, SequenceDef>();
        Scan(SystemSpaces.Sequence, (ref MsgPackReader row) =>
        {
            SequenceDef sequence = SequenceRow.Read(ref row, rows.Namespaces, rows.SequenceColumns, OwnerOf, rows.SequenceNotes);
            byId[sequence.SequenceId] = sequence;
            sequencesByName[(rows.Namespaces.Locate(sequence.Oid, sequence.StoredName).Schema.Database, sequence.Schema, sequence.Name)] = sequence;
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
        space != 0 ? owners.GetValueOrDefault(space, UserCatalog.Admin) : rows.SequenceOwners.TryGetValue(sequence, out uint creator) ? creator : null;

    // ---- Picodata's tables

    private void ReadPicoTables()
    {
        owners.EnsureCapacity(schema.Spaces.Count);
        distributions.EnsureCapacity(schema.Spaces.Count);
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
        return routines.ConvertAll(routine => rows.Namespaces.Locate(routine.Oid, routine.Name) is var (place, name) ? routine with { Schema = place, Name = name } : routine);
    }

    // ---- scanning

    private delegate void RowReader(ref MsgPackReader row);

    private void ScanTable(SystemTable table, RowReader read)
    {
        if (schema.Space(table.Name) is { } space)
        {
            Scan(space.Id, read);
        }
    }

    private void Scan(uint spaceId, RowReader read)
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
            read(ref row);
        }
    }
}
