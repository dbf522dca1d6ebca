using System.Collections.Immutable;
using Picodata.Core;
using Picodata.Sql.Types;
using Picodata.Storage;
using Picodata.Storage.Files;
using static Picodata.Sql.SystemRows;

namespace Picodata.Sql;

/// <summary>
/// Stores a <see cref="PluginState"/> in Picodata's five tables, and the plugins' files in <c>_schema</c>. All are global rows, so
/// every instance, backup and copy of a directory has them. The transaction's statement must have begun.
///
/// 1. The row <c>["sql:plugins", generation, {"name:version": digest}]</c> is also the lock that every writer takes first.
/// 2. A version's files are one ZIP archive, in the <see cref="PiecedRows"/> of <c>sql:plugin:name:version:</c>.
/// </summary>
internal static class PluginRows
{
    private static readonly ColumnCodec JsonField = ColumnCodec.ForForeign(FieldType.Any);

    private static readonly SystemTable[] Tables =
    [
        PicoSystemTables.Plugin, PicoSystemTables.Service, PicoSystemTables.PluginConfig, PicoSystemTables.PluginMigration,
        PicoSystemTables.ServiceRoute,
    ];

    private delegate T RowReader<T>(ref MsgPackReader fields);

    public static PiecedRows PackageOf(PluginId id) => new($"{CatalogKey.PluginPackage.Prefix}{id}:");

    public static PluginState Read(Transaction transaction)
    {
        if (!transaction.TryGet(SystemSpaces.Schema, 0, SystemSpaces.SchemaKey(CatalogKey.Plugins.Prefix), out ReadOnlySpan<byte> head))
        {
            return PluginState.Empty;
        }

        (long generation, Dictionary<string, string> digests) = ReadHead(head);
        return new PluginState(
            generation,
            All(transaction, PicoSystemTables.Plugin, (ref fields) => ReadPlugin(ref fields, digests)),
            All(transaction, PicoSystemTables.Service, ReadService),
            All(transaction, PicoSystemTables.PluginConfig, (ref fields) => new PluginConfigRow(
                ReadId(ref fields), fields.ReadString(), fields.ReadString(),
                JsonField.Read(ref fields) is { IsNull: false } value ? value.AsText : "null")),
            All(transaction, PicoSystemTables.PluginMigration, (ref fields) =>
                new MigrationRow(fields.ReadString(), fields.ReadString(), fields.ReadString())),
            All(transaction, PicoSystemTables.ServiceRoute, (ref fields) =>
                new RouteRow(ReadId(ref fields), fields.ReadString(), fields.ReadString(), fields.ReadBoolean())));
    }

    /// <summary>Takes the lock and reads the newest state. <see cref="LockWaitException"/> when the statement must be repeated.</summary>
    public static PluginState ReadForChange(Transaction transaction)
    {
        new SystemWriter(transaction).Lock(SystemSpaces.Schema, RowBuilder.Key(CatalogKey.Plugins.Prefix));
        return Tables.All(table => transaction.SeesAll(SpaceOf(transaction, table)))
            ? Read(transaction)
            : throw new LockWaitException(Task.CompletedTask);
    }

    /// <summary>Writes the rows that differ, and deletes the files of the versions that are gone.</summary>
    public static void Write(Transaction transaction, PluginState old, PluginState next)
    {
        Replace(transaction, PicoSystemTables.Plugin, old.Plugins, next.Plugins, row => row.Id, row =>
            [Of(row.Id.Name), Of(row.IsEnabled), Texts(row.Services), Of(row.Id.Version), Of(row.Description), Texts(row.Migrations)]);
        Replace(transaction, PicoSystemTables.Service, old.Services, next.Services, row => (row.Plugin, row.Name), row =>
            [Of(row.Plugin.Name), Of(row.Name), Of(row.Plugin.Version), Texts(row.Tiers), Of(row.Description)]);
        Replace(transaction, PicoSystemTables.PluginConfig, old.Config, next.Config, row => (row.Plugin, row.Entity, row.Key), row =>
        [
            Of(row.Plugin.Name), Of(row.Plugin.Version), Of(row.Entity), Of(row.Key),
            output => JsonField.Write(Datum.Text(row.Json), output),
        ]);
        Replace(transaction, PicoSystemTables.PluginMigration, old.Migrations, next.Migrations, row => (row.Plugin, row.File), row =>
            [Of(row.Plugin), Of(row.File), Of(row.Hash)]);
        Replace(transaction, PicoSystemTables.ServiceRoute, old.Routes, next.Routes, row => (row.Plugin, row.Service, row.Instance), row =>
            [Of(row.Plugin.Name), Of(row.Plugin.Version), Of(row.Service), Of(row.Instance), Of(row.IsPoisoned)]);
        foreach (PluginRow gone in old.Plugins.Where(row => next.Find(row.Id) is null))
        {
            PackageOf(gone.Id).Write(transaction, []);
        }

        if (next.Generation != old.Generation)
        {
            WriteHead(transaction, next);
        }
    }

    private static void WriteHead(Transaction transaction, PluginState state)
    {
        RowBuilder head = new RowBuilder(3).Text(CatalogKey.Plugins.Prefix).Number(state.Generation).Map(state.Plugins.Length);
        foreach (PluginRow row in state.Plugins)
        {
            head.Text(row.Id.ToString()).Text(row.Digest);
        }

        new SystemWriter(transaction).Put(SystemSpaces.Schema, RowBuilder.Key(CatalogKey.Plugins.Prefix), head.Row());
    }

    private static (long Generation, Dictionary<string, string> Digests) ReadHead(ReadOnlySpan<byte> head)
    {
        var fields = new MsgPackReader(head);
        fields.ReadArrayHead();
        fields.Skip();
        (long generation, Dictionary<string, string> digests) = (fields.ReadInt64(), []);
        for (int left = fields.ReadMapHead(); left > 0; left--)
        {
            digests.Add(fields.ReadString(), fields.ReadString());
        }

        return (generation, digests);
    }

    private static void Replace<TRow, TKey>(
        Transaction transaction, SystemTable table, ImmutableArray<TRow> old, ImmutableArray<TRow> next, Func<TRow, TKey> keyOf,
        Func<TRow, FieldWriter[]> fieldsOf)
    {
        foreach (FieldWriter[] gone in old.ExceptBy(next.Select(keyOf), keyOf).Select(fieldsOf))
        {
            Delete(transaction, table, [.. table.KeyOrdinals.Select(ordinal => gone[ordinal])]);
        }

        foreach (TRow changed in next.Except(old))
        {
            Put(transaction, table, fieldsOf(changed));
        }
    }

    private static ImmutableArray<T> All<T>(Transaction transaction, SystemTable table, RowReader<T> read)
    {
        var rows = new List<T>();
        ForEach(transaction, table, tuple =>
        {
            var fields = new MsgPackReader(tuple);
            fields.ReadArrayHead();
            rows.Add(read(ref fields));
        });
        return [.. rows];
    }

    private static PluginRow ReadPlugin(ref MsgPackReader fields, Dictionary<string, string> digests)
    {
        (string name, bool isEnabled, ImmutableArray<string> services) =
            (fields.ReadString(), fields.ReadBoolean(), [.. fields.ReadTexts()]);
        var id = new PluginId(name, fields.ReadString());
        return new PluginRow(id, isEnabled, fields.ReadString(), services, [.. fields.ReadTexts()], digests.GetValueOrDefault($"{id}", ""));
    }

    private static ServiceRow ReadService(ref MsgPackReader fields)
    {
        (string plugin, string name) = (fields.ReadString(), fields.ReadString());
        return new ServiceRow(new PluginId(plugin, fields.ReadString()), name, [.. fields.ReadTexts()], fields.ReadString());
    }

    private static PluginId ReadId(ref MsgPackReader fields) => new(fields.ReadString(), fields.ReadString());

    private static FieldWriter Texts(ImmutableArray<string> texts) => SystemRows.Array([.. texts.Select(Of)]);
}
