using Picodata.Core;
using Picodata.Sql.Execution;
using Picodata.Sql.Parsing;
using Picodata.Sql.SystemViews;
using Picodata.Storage;
using Picodata.Storage.Files;

namespace Picodata.Sql.Commands;

/// <summary>The catalog of a point in time, loaded from the rows of its system spaces. Used by one thread.</summary>
public sealed class PastCatalog : IDisposable
{
    /// <summary>For a catalog that is read outside of a cluster.</summary>
    internal static readonly TableTier[] AnyTier = [new("default", 3000, IsDefault: true, HasInstances: true)];

    private readonly ReplayedRows rows;
    private readonly Transaction reading;

    /// <param name="rows">The system spaces. This object owns them.</param>
    /// <param name="tiers">Those of the cluster that the objects go to.</param>
    public PastCatalog(ReplayedRows rows, IReadOnlyList<TableTier>? tiers = null)
    {
        this.rows = rows;
        reading = rows.BeginReading();
        State = Load(reading, tiers ?? AnyTier, null);
        Objects = CatalogListing.Of(State);
    }

    public IReadOnlyList<CatalogObject> Objects { get; }

    internal CatalogState State { get; }

    internal CatalogSnapshot Catalog => State.Catalog;

    /// <summary>The tables that can be spread, by the catalog in some rows. Their numbers of buckets are not known.</summary>
    public static IReadOnlyList<SpreadTable> SpreadTablesOf(ReplayedRows rows)
    {
        using Transaction reading = rows.BeginReading();
        CatalogSnapshot catalog = Load(reading, AnyTier, null).Catalog;
        return [.. catalog.AllRelations.OfType<TableDef>().Select(table => table.Spread).OfType<SpreadTable>()];
    }

    /// <summary>Gives the bounds of a space by the catalog in some rows. They are null for a table in no tree of partitions.</summary>
    public static Func<uint, BoundsSieve?> BoundsIn(ReplayedRows rows)
    {
        using Transaction reading = rows.BeginReading();
        CatalogSnapshot catalog = Load(reading, AnyTier, null).Catalog;
        return spaceId => BoundsSieve.Of(catalog, spaceId);
    }

    /// <summary>Where a database, a schema or a table is; null for other objects.</summary>
    public ObjectPath? PathOf(CatalogObject one) => one.Definition switch
    {
        _ when one.Kind.Scope != KindScope.Whole => null,
        DatabaseDef database => new ObjectPath(database.Name),
        SchemaDef schema => new ObjectPath(Catalog.Namespaces.FindDatabase(schema.Database)!.Name, schema.Name),
        TableDef table => new ObjectPath(Catalog.Namespaces.FindDatabase(one.Schema!.Database)!.Name, one.Schema.Name, table.Name),
        _ => null,
    };

    /// <summary>The statements that give a table its name and its comment back, after an older version has replaced both.</summary>
    /// <param name="present">Its name now, as SQL.</param>
    public string RenameBack(uint space, string present)
    {
        TableDef table = Catalog.FindTableBySpace(space)!;
        string comment = State.ExtrasOf(space).Comment is { } text ? Functions.QuotingFunctions.Literal(text) : "NULL";
        return $"COMMENT ON TABLE {present} IS {comment}; ALTER TABLE {present} RENAME TO {Identifiers.Quote(table.Name)}";
    }

    public void Dispose()
    {
        reading.Dispose();
        rows.Dispose();
    }

    internal static CatalogState Load(Transaction reading, IReadOnlyList<TableTier> tiers, CatalogState? former)
    {
        SystemCatalog.RegisterFunctions();
        reading.BeginStatement();
        return reading.Schema.Space(PicoSystemTables.Table.Name) is null
            ? throw new DbException(SqlStates.UndefinedTable, "the restored data has no SQL catalog")
            : CatalogLoader.Load(reading, tiers[0].Name, tiers, (former?.Catalog.Version ?? 0) + 1, former, SystemCatalog.Additions);
    }

    /// <summary>Reads what <see cref="Write"/> has written.</summary>
    internal static PastCatalog Read(ref MsgPackReader reader, IReadOnlyList<TableTier> tiers)
    {
        var rows = new ReplayedRows();
        try
        {
            while (!reader.AtEnd)
            {
                rows.Add(reader.ReadUInt32(), reader.ReadRaw());
            }

            return new PastCatalog(rows, tiers);
        }
        catch
        {
            rows.Dispose();
            throw;
        }
    }

    /// <summary>Writes the space id and the tuple of each row of the system spaces, in the order of a snapshot.</summary>
    internal void Write(MsgPackWriter output)
    {
        using DatabaseImage image = rows.OpenImage();
        while (image.MoveNext())
        {
            bool isOfReplicaset = image.SpaceId == SystemSpaces.Schema && KeyFamily.Operational.Matches(KeyOf(image.Tuple));
            if (!isOfReplicaset && reading.Schema.Space(image.SpaceId)!.IsSystem)
            {
                output.WriteUInt64(image.SpaceId);
                output.WriteRaw(image.Tuple);
            }
        }
    }

    /// <summary>A row of a system space; null when there is none.</summary>
    internal byte[]? Row(uint space, ReadOnlyMemory<byte> key) =>
        reading.Schema.Space(space)?.Primary is not null && reading.TryGet(space, 0, key.Span, out ReadOnlySpan<byte> row)
            ? row.ToArray() : null;

    /// <summary>The keys of <c>_schema</c> that belong to no <see cref="CatalogKind"/>.</summary>
    internal List<string> UnknownKeys()
    {
        var keys = new List<string>();
        using IndexCursor cursor = reading.OpenCursor(SystemSpaces.Schema, 0, KeyRange.All, descending: false);
        while (cursor.MoveNext())
        {
            keys.Add(KeyOf(cursor.Current));
        }

        return keys.FindAll(CatalogKey.IsUnknown);
    }

    private static string KeyOf(ReadOnlySpan<byte> tuple)
    {
        var reader = new MsgPackReader(tuple);
        reader.ReadArrayHead();
        return reader.ReadString();
    }
}
