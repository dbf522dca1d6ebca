using System.Collections.Immutable;
using Picodata.Storage.Files;

namespace Picodata.Sql;

/// <summary>
/// A database, which is a set of schemas. Its row in <c>_schema</c>:
/// <c>["sql:database:&lt;oid&gt;", {name, owner, comment, connections, limit, open, others, settings, replicaset, collation}]</c>.
/// The one that a cluster begins with has a row when it was changed, or another one was ever made.
/// </summary>
/// <param name="Oid">pg_database.oid.</param>
/// <param name="Owner">Id of the owner in <c>_user</c>.</param>
public sealed record DatabaseDef(uint Oid, string Name, uint Owner)
{
    public const uint FirstOid = 16000;

    public static readonly DatabaseDef First = new(FirstOid, "picodata", UserCatalog.Admin);

    public string? Comment { get; init; }

    public bool AllowsConnections { get; init; } = true;

    /// <summary>Sessions at one instance; -1 for no limit.</summary>
    public int ConnectionLimit { get; init; } = -1;

    /// <summary>Everybody has CONNECT, without a row of <c>_pico_privilege</c>.</summary>
    public bool IsOpen { get; init; } = true;

    /// <summary>Of the first database: CREATE DATABASE was said once, so names that nobody made lead nowhere.</summary>
    public bool HasOthers { get; init; }

    /// <summary>What its sessions begin with (ALTER DATABASE ... SET).</summary>
    public ImmutableSortedDictionary<string, string> Settings { get; init; } = ImmutableSortedDictionary.Create<string, string>(StringComparer.Ordinal);

    /// <summary>Where the sharded tables of its schemas are placed. Null when their buckets are spread over their tiers.</summary>
    public string? Replicaset { get; init; }

    /// <summary>The default for its texts. It never changes.</summary>
    public Types.Collation Collation { get; init; } = Types.Collation.C;

    internal static string Key(uint oid) => CatalogKey.Database.With(oid);

    internal ReadOnlyMemory<byte> ToRow()
    {
        RowBuilder row = new RowBuilder(2).Text(Key(Oid)).Map(8 + (Replicaset is null ? 0 : 1) + (Collation.Locale is null ? 0 : 1))
            .Text("name").Text(Name).Text("owner").Number(Owner).Text("comment").TextOrNil(Comment)
            .Text("connections").Bool(AllowsConnections).Text("limit").Number(ConnectionLimit).Text("open").Bool(IsOpen).Text("others").Bool(HasOthers).Text("settings").Map(Settings.Count);
        foreach ((string name, string value) in Settings)
        {
            row.Text(name).Text(value);
        }

        row = Collation.Locale is null ? row : row.Text("collation").Text(Collation.Name);
        return (Replicaset is null ? row : row.Text("replicaset").Text(Replicaset)).Row();
    }

    internal static DatabaseDef Read(uint oid, ref MsgPackReader row)
    {
        DatabaseDef database = First with { Oid = oid };
        for (int left = row.ReadMapHead(); left > 0; left--)
        {
            switch (row.ReadString())
            {
                case "name":
                    database = database with { Name = row.ReadString() };
                    break;
                case "owner":
                    database = database with { Owner = row.ReadUInt32() };
                    break;
                case "comment":
                    database = database with { Comment = TableExtras.ReadNullable(ref row) };
                    break;
                case "connections":
                    database = database with { AllowsConnections = row.ReadBoolean() };
                    break;
                case "limit":
                    database = database with { ConnectionLimit = (int)row.ReadInt64() };
                    break;
                case "open":
                    database = database with { IsOpen = row.ReadBoolean() };
                    break;
                case "others":
                    database = database with { HasOthers = row.ReadBoolean() };
                    break;
                case "replicaset":
                    database = database with { Replicaset = row.ReadString() };
                    break;
                case "collation":
                    database = database with { Collation = Types.Collation.Find(row.ReadString())! };
                    break;
                case "settings":
                    for (int settings = row.ReadMapHead(); settings > 0; settings--)
                    {
                        database = database with { Settings = database.Settings.SetItem(row.ReadString(), row.ReadString()) };
                    }

                    break;
                default:
                    row.Skip();
                    break;
            }
        }

        return database;
    }
}
