using Picodata.Storage.Files;

namespace Picodata.Sql;

/// <summary>
/// A schema: <c>["sql:schema:&lt;oid&gt;", {name, owner, database, comment, open, replicaset, extensions}]</c> in <c>_schema</c>.
/// The <c>public</c> that a cluster begins with has a row only when it was changed; one without a name says that it was dropped.
/// </summary>
/// <param name="Oid">pg_namespace.oid. Objects keep it, so it outlasts a new name.</param>
/// <param name="Owner">Id of the owner in <c>_user</c>.</param>
/// <param name="Database">Oid of its database; 0 for pg_catalog and information_schema, which are in all.</param>
public sealed record SchemaDef(uint Oid, string Name, uint Owner, uint Database)
{
    internal const string TemporaryPrefix = "pg_temp_";

    public static readonly SchemaDef PgCatalog = new(CatalogOids.PgCatalog, "pg_catalog", UserCatalog.Admin, 0) { IsOpen = true };
    public static readonly SchemaDef InformationSchema = new(CatalogOids.InformationSchema, "information_schema", UserCatalog.Admin, 0) { IsOpen = true };
    public static readonly SchemaDef Public = new(CatalogOids.Public, "public", UserCatalog.Admin, DatabaseDef.FirstOid) { IsOpen = true, Comment = "standard public schema" };

    public string? Comment { get; init; }

    /// <summary>Everybody has USAGE, without a row of <c>_pico_privilege</c>.</summary>
    public bool IsOpen { get; init; }

    /// <summary>Where its sharded tables are placed. Null leaves that to its database.</summary>
    public string? Replicaset { get; init; }

    public IReadOnlyList<CreatedExtension> Extensions { get; init; } = [];

    public bool IsSystem => Database == 0;

    /// <summary>It is one session's, and ends with it.</summary>
    public bool IsTemporary => Name.StartsWith(TemporaryPrefix, StringComparison.Ordinal);

    internal static string Key(uint oid) => CatalogKey.Schema.With(oid);

    internal ReadOnlyMemory<byte> ToRow()
    {
        int keys = 5 + (Replicaset is null ? 0 : 1) + (Extensions.Count == 0 ? 0 : 1);
        RowBuilder row = new RowBuilder(2).Text(Key(Oid)).Map(keys).Text("name").Text(Name)
            .Text("owner").Number(Owner).Text("database").Number(Database).Text("comment").TextOrNil(Comment).Text("open").Bool(IsOpen);
        if (Extensions.Count > 0)
        {
            row.Text("extensions").Array(Extensions.Count);
            Extensions.ToList().ForEach(extension => extension.Write(row));
        }

        return (Replicaset is null ? row : row.Text("replicaset").Text(Replicaset)).Row();
    }

    internal static SchemaDef Read(uint oid, ref MsgPackReader row)
    {
        var schema = new SchemaDef(oid, "", UserCatalog.Admin, DatabaseDef.FirstOid);
        for (int left = row.ReadMapHead(); left > 0; left--)
        {
            switch (row.ReadString())
            {
                case "name":
                    schema = schema with { Name = row.ReadString() };
                    break;
                case "owner":
                    schema = schema with { Owner = row.ReadUInt32() };
                    break;
                case "database":
                    schema = schema with { Database = row.ReadUInt32() };
                    break;
                case "comment":
                    schema = schema with { Comment = TableExtras.ReadNullable(ref row) };
                    break;
                case "open":
                    schema = schema with { IsOpen = row.ReadBoolean() };
                    break;
                case "replicaset":
                    schema = schema with { Replicaset = row.ReadString() };
                    break;
                case "extensions":
                    schema = schema with { Extensions = CreatedExtension.ReadAll(ref row) };
                    break;
                default:
                    row.Skip();
                    break;
            }
        }

        return schema;
    }
}
