using System.Security.Cryptography;
using Picodata.Storage;
using Picodata.Storage.Files;

namespace Picodata.Sql.Commands;

/// <summary>
/// One SHA-256 for each parameter and each catalog object, over the rows that define it (docs/operate/integrity.md).
///
/// D1 A name begins with the controlled object that it belongs to: <c>dbms:</c>, <c>database:</c> or <c>procedure:</c>.
/// D2 Names and digests are the same on every instance and after a restore of the cluster. Signed lists hold them, so a later version
///    must compute the same for the same rows.
/// D3 Ordinary work changes nothing here. Left out are rows of tables, values of sequences, widened columns, bucket maps, temporary
///    objects, passwords and the right to log in, and whether and where a plugin is running.
/// D4 A row of the SQL catalog with a key that this class does not know gets a digest under that key.
/// </summary>
internal sealed class DefinitionDigests
{
    private const string Dbms = "dbms: ", OfDatabase = "database: ", Procedure = "procedure: ";

    /// <summary>Keys that are hashed with their objects, or left out by D3.</summary>
    private static readonly HashSet<CatalogKey> Known =
    [
        CatalogKey.Table, CatalogKey.Name, CatalogKey.WidenedColumn, CatalogKey.View, CatalogKey.SequenceColumn, CatalogKey.SequenceOwner,
        CatalogKey.SequenceNotes, CatalogKey.SequenceRestart, CatalogKey.Type, CatalogKey.Function, CatalogKey.Trigger, CatalogKey.Schema,
        CatalogKey.Database, CatalogKey.User, CatalogKey.NamespaceVersion, CatalogKey.LastTypeId, CatalogKey.LastUserId, CatalogKey.Seal,
        CatalogKey.DroppedDatabase, CatalogKey.Plugins, CatalogKey.PluginPackage,
    ];

    private readonly Transaction transaction;
    private readonly Dictionary<string, byte[]> digests = new(StringComparer.Ordinal);
    private readonly Dictionary<string, byte[]> keyed = new(StringComparer.Ordinal);
    private readonly ILookup<uint, byte[]> tables, sequences, routines;

    private DefinitionDigests(Transaction transaction)
    {
        this.transaction = transaction;
        tables = ById(
            SystemSpaces.Space, SystemSpaces.Index, SystemSpaces.SpaceSequence,
            SystemRows.SpaceOf(transaction, PicoSystemTables.Table), SystemRows.SpaceOf(transaction, PicoSystemTables.Index));
        sequences = ById(SystemSpaces.Sequence);
        routines = ById(SystemRows.SpaceOf(transaction, PicoSystemTables.Routine));
    }

    /// <param name="transaction">Its statement must have begun.</param>
    /// <param name="state">The catalog as that statement sees it.</param>
    public static IReadOnlyDictionary<string, string> Of(Transaction transaction, CatalogState state)
    {
        var all = new DefinitionDigests(transaction);
        all.ReadKeyedRows();
        all.AddParameters();
        all.AddPlugins();
        ILookup<uint, byte[]> audited = all.ById(SystemRows.SpaceOf(transaction, PicoSystemTables.UserAuditPolicy));
        foreach (CatalogObject one in CatalogListing.Of(state))
        {
            foreach (byte[] row in one.Definition is UserEntry user ? audited[user.Id].Prepend(Describe(user)) : all.RowsOf(one))
            {
                all.Add(GroupOf(one) + one, row);
            }
        }

        return all.digests.ToDictionary(pair => pair.Key, pair => Convert.ToHexStringLower(pair.Value), StringComparer.Ordinal);
    }

    private static string GroupOf(CatalogObject one) => one.Definition switch
    {
        StoredFunction or StoredTrigger or RoutineDef => Procedure,
        UserEntry or PrivilegeEntry when one.Oid == 0 || one.Kind.Scope == KindScope.Cluster => Dbms,
        _ => OfDatabase,
    };

    private static byte[] Describe(UserEntry user)
    {
        RoleAttributes more = user.Attributes;
        RowBuilder row = new RowBuilder(9).Number(user.Id).Number(user.Owner).Bool(user.Method == "ldap")
            .Number(more.ValidUntil ?? long.MaxValue).Number(more.ConnectionLimit).Bool(more.BypassesPolicies).Bool(more.Inherits)
            .Bool(more.Replicates).Map(more.Settings.Count);
        foreach ((string name, string value) in more.Settings.OrderBy(setting => setting.Key, StringComparer.Ordinal))
        {
            row.Text(name).Text(value);
        }

        return row.Row().ToArray();
    }

    private static MsgPackReader Fields(byte[] row)
    {
        var reader = new MsgPackReader(row);
        reader.ReadArrayHead();
        return reader;
    }

    /// <summary>Columns, indexes, constraints and policies have no rows of their own: they are in those of their table or type.</summary>
    private IEnumerable<byte[]> RowsOf(CatalogObject one) => one.Definition switch
    {
        DatabaseDef => Keyed(CatalogKey.Database.With(one.Oid)),
        SchemaDef => Keyed(CatalogKey.Schema.With(one.Oid)),
        UserType type => Keyed(type.Row.Key),
        TableDef { IsSystem: false } table => [.. tables[table.SpaceId], .. Named(one, CatalogKey.Table.With(table.SpaceId))],
        ViewDef view => Named(one, ViewRow.Key(view.StoredName)),
        SequenceDef { SequenceId: var id } =>
        [
            .. sequences[id],
            .. Named(one, CatalogKey.SequenceColumn.With(id), CatalogKey.SequenceOwner.With(id), CatalogKey.SequenceNotes.With(id)),
        ],
        StoredFunction function => Keyed(CatalogKey.Function.With(function.Id)),
        StoredTrigger trigger => Keyed(CatalogKey.Trigger.With(trigger.Id)),
        RoutineDef routine => [.. routines[routine.Id], .. Named(one)],
        PrivilegeEntry { Privilege: not "login" } entry => [new RowBuilder(2).Number(entry.GrantorId).Text(one.OwnName).Row().ToArray()],
        _ => [],
    };

    private IEnumerable<byte[]> Named(CatalogObject one, params string[] keys) => Keyed([CatalogKey.Name.With(one.Oid), .. keys]);

    private IEnumerable<byte[]> Keyed(params string[] keys) => keys.Where(keyed.ContainsKey).Select(key => keyed[key]);

    private void ReadKeyedRows()
    {
        foreach (byte[] row in Rows(SystemSpaces.Schema))
        {
            string key = Fields(row).ReadString();
            keyed[key] = row;
            if (KeyFamily.Catalog.Matches(key) && !(CatalogKey.Of(key) is { } known && Known.Contains(known)))
            {
                Add($"{OfDatabase}row {key}", row);
            }
        }
    }

    private void AddParameters()
    {
        foreach (byte[] row in Rows(SystemRows.SpaceOf(transaction, PicoSystemTables.DbConfig)))
        {
            MsgPackReader fields = Fields(row);
            (string name, string tier) = (fields.ReadString(), fields.ReadString());
            Add($"{Dbms}parameter {name}{(tier.Length == 0 ? "" : $" of tier {tier}")}", row);
        }
    }

    private void AddPlugins()
    {
        PluginState state = PluginRows.Read(transaction);
        foreach (PluginRow plugin in state.Plugins)
        {
            Add($"{Procedure}plugin {plugin.Id}", PluginRows.PackageOf(plugin.Id).Read(transaction));
            AddTexts($"{Procedure}plugin {plugin.Id}", [plugin.Digest, .. plugin.Migrations]);
        }

        foreach (ServiceRow service in state.Services)
        {
            AddTexts($"{Procedure}service {service.Name} of plugin {service.Plugin}", [.. service.Tiers]);
        }

        foreach (PluginConfigRow setting in state.Config)
        {
            AddTexts($"{Dbms}parameter {setting.Entity}.{setting.Key} of plugin {setting.Plugin}", [setting.Json]);
        }

        foreach (MigrationRow migration in state.Migrations)
        {
            AddTexts($"{OfDatabase}migration {migration.File} of plugin {migration.Plugin}", [migration.Hash]);
        }
    }

    private void AddTexts(string name, string[] texts) =>
        Add(name, texts.Aggregate(new RowBuilder(texts.Length), (row, text) => row.Text(text)).Row().ToArray());

    private void Add(string name, byte[] row) => digests[name] = SHA256.HashData([.. digests.GetValueOrDefault(name, []), .. row]);

    /// <summary>The rows of some spaces by their first field.</summary>
    private ILookup<uint, byte[]> ById(params uint[] spaces) => spaces.SelectMany(Rows).ToLookup(row => Fields(row).ReadUInt32());

    private List<byte[]> Rows(uint space)
    {
        var rows = new List<byte[]>();
        using IndexCursor cursor = transaction.OpenCursor(space, 0, KeyRange.All, descending: false);
        while (cursor.MoveNext())
        {
            rows.Add(cursor.Current.ToArray());
        }

        return rows;
    }
}
