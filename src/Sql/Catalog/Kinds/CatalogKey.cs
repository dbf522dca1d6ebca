using System.Globalization;
using Picodata.Storage;

namespace Picodata.Sql;

/// <summary>
/// The table of the SQL catalog's keys in <c>_schema</c>, each with the object that its rows define and the way they are loaded.
///
/// 1. A key is spelled here and nowhere else. It belongs to a <see cref="CatalogKind"/> or to <see cref="OfNoKind"/>.
/// 2. Every key is in <see cref="KeyFamily.Catalog"/>, so its rows are replicated and backed up.
/// 3. Rows are loaded in the order of their keys. Views come last, because they need the schemas and the types.
/// </summary>
internal sealed class CatalogKey
{
    private static readonly List<CatalogKey> Keys = [];

    private readonly Loader? load;
    private readonly Subject? subject;

    /// <param name="subject">Null for rows that define no object, or are written only together with others that do.</param>
    /// <param name="load">Null for rows that are no part of a <see cref="CatalogSnapshot"/>.</param>
    private CatalogKey(string prefix, Subject? subject = null, Loader? load = null)
    {
        (Prefix, this.subject, this.load) = (prefix, subject, load);
        Keys.Add(this);
    }

    private delegate void Loader(LoadedRows rows, ref KeyedRow row);

    /// <param name="suffix">The row's key without its prefix.</param>
    private delegate uint Subject(string suffix, CatalogSnapshot catalog);

    public static CatalogKey Table { get; } = new("sql:table:", ById(CatalogOids.Table), (rows, ref row) => rows.AddTable(ref row));

    public static CatalogKey Name { get; } =
        new("sql:name:", ById(oid => oid), (rows, ref row) => rows.Namespaces.AddName(row.Id, ref row.Value));

    public static CatalogKey WidenedColumn { get; } = new("sql:wide:", null, (rows, ref row) => rows.WidenedKeys.Add(row.Key));

    public static CatalogKey View { get; } = new("sql:view:", ViewNamed, (rows, ref row) => rows.AddView(ref row));

    public static CatalogKey SequenceColumn { get; } =
        new("sql:sequence:", ById(CatalogOids.Sequence), (rows, ref row) => rows.AddSequenceColumn(ref row));

    public static CatalogKey SequenceOwner { get; } =
        new("sql:sequence-owner:", ById(CatalogOids.Sequence), (rows, ref row) => rows.SequenceOwners[row.Id] = row.Value.ReadUInt32());

    public static CatalogKey SequenceNotes { get; } = new(
        "sql:sequence-notes:", ById(CatalogOids.Sequence),
        (rows, ref row) => rows.SequenceNotes[row.Id] = Sql.SequenceNotes.Read(ref row.Value));

    public static CatalogKey SequenceRestart { get; } = new("sql:sequence-restart:", ById(CatalogOids.Sequence));

    public static CatalogKey Type { get; } = new("sql:type:", ById(TypeRow.OidOf), (rows, ref row) => rows.AddType(ref row));

    public static CatalogKey Function { get; } =
        new("sql:routine:f", ById(CatalogOids.Routine), (rows, ref row) => rows.AddRoutine(ref row, StoredFunction.Read));

    public static CatalogKey Trigger { get; } =
        new("sql:routine:t", RelationOfTrigger, (rows, ref row) => rows.AddRoutine(ref row, StoredTrigger.Read));

    public static CatalogKey Schema { get; } =
        new("sql:schema:", ById(oid => oid), (rows, ref row) => rows.Namespaces.Add(SchemaDef.Read(row.Id, ref row.Value)));

    public static CatalogKey Database { get; } =
        new("sql:database:", ById(oid => oid), (rows, ref row) => rows.Namespaces.Add(DatabaseDef.Read(row.Id, ref row.Value)));

    /// <summary><see cref="UserCatalog"/> loads these rows.</summary>
    public static CatalogKey User { get; } = new("sql:user:");

    /// <summary>One row, in which 0.2.0 counts the changes of databases and schemas.</summary>
    public static CatalogKey NamespaceVersion { get; } = new("sql:namespaces");

    /// <summary>One row with the last id of a type, a label or a domain's check.</summary>
    public static CatalogKey LastTypeId { get; } = new("sql:type-id");

    /// <summary>One row with the last id of a user or role.</summary>
    public static CatalogKey LastUserId { get; } = new("sql:users");

    /// <summary>One row with the highest OID of a dropped database.</summary>
    public static CatalogKey DroppedDatabase { get; } = new("sql:dropped-database");

    /// <summary>Names the locks of deferred unique keys. No row has such a key.</summary>
    public static CatalogKey DeferredKeyLock { get; } = new("sql:key:");

    /// <summary>Names the <see cref="CatalogLocks"/>. No row has such a key.</summary>
    public static CatalogKey DdlLock { get; } = new("sql:ddl:");

    /// <summary>The pieces of the signed list of all definitions.</summary>
    public static CatalogKey Seal { get; } = new("sql:seal:");

    /// <summary>One row, which counts the changes of plugins and has the digests of their files.</summary>
    public static CatalogKey Plugins { get; } = new("sql:plugins");

    /// <summary>The pieces of the plugins' packed files.</summary>
    public static CatalogKey PluginPackage { get; } = new("sql:plugin:");

    public static IReadOnlyList<CatalogKey> All => Keys;

    /// <summary>Counters, names of locks, the seal, and plugins.</summary>
    public static IReadOnlyList<CatalogKey> OfNoKind { get; } =
        [NamespaceVersion, LastTypeId, LastUserId, DroppedDatabase, DeferredKeyLock, DdlLock, Seal, Plugins, PluginPackage];

    /// <summary>For a single row, this is the whole key.</summary>
    public string Prefix { get; }

    /// <summary>True for a key of the SQL catalog that a later version has introduced.</summary>
    public static bool IsUnknown(string key) => KeyFamily.Catalog.Matches(key) && Of(key) is null;

    /// <summary>Null for a key that is not in the table.</summary>
    public static CatalogKey? Of(string key)
    {
        foreach (CatalogKey known in Keys)
        {
            if (key.StartsWith(known.Prefix, StringComparison.Ordinal))
            {
                return known;
            }
        }

        return null;
    }

    public string With(uint id) => string.Create(CultureInfo.InvariantCulture, $"{Prefix}{id}");

    /// <summary>The id that follows the prefix; null for other keys.</summary>
    public uint? IdIn(string key) =>
        key.StartsWith(Prefix, StringComparison.Ordinal) && uint.TryParse(key.AsSpan(Prefix.Length), out uint id) ? id : null;

    public void Load(LoadedRows rows, ref KeyedRow row) => load?.Invoke(rows, ref row);

    /// <summary>The oid of the object that the row with this key belongs to; 0 when the catalog has none.</summary>
    public uint SubjectOf(string key, CatalogSnapshot catalog) => subject?.Invoke(key[Prefix.Length..], catalog) ?? 0;

    public override string ToString() => Prefix;

    private static Subject ById(Func<uint, uint> oidOf) => (suffix, _) => oidOf(uint.Parse(suffix, CultureInfo.InvariantCulture));

    private static uint ViewNamed(string stored, CatalogSnapshot catalog) =>
        catalog.AllRelations.FirstOrDefault(relation => relation is ViewDef && relation.StoredName == stored)?.Oid ?? 0;

    private static uint RelationOfTrigger(string suffix, CatalogSnapshot catalog)
    {
        uint id = uint.Parse(suffix, CultureInfo.InvariantCulture);
        return catalog.StoredRoutines.Triggers.FirstOrDefault(trigger => trigger.Id == id)?.RelationOid ?? 0;
    }
}
