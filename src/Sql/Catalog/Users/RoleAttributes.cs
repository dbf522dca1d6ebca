using Picodata.Storage.Files;

namespace Picodata.Sql;

/// <summary>
/// PostgreSQL's attributes of a user or role that <c>_pico_user</c> has no column for. Kept in <c>_schema</c> as <c>["sql:user:&lt;id&gt;", map]</c>, where there
/// is anything to say: <c>until</c>, <c>connections</c>, <c>bypassrls</c>, <c>noinherit</c>, <c>replication</c>, <c>settings</c> {name: value}.
/// Two more fields may follow the map: when the password expires, and the last verifiers. No column shows them.
/// </summary>
internal sealed record RoleAttributes
{
    public static readonly RoleAttributes None = new();

    /// <summary>VALID UNTIL: microseconds since 2000-01-01 UTC; null for ever.</summary>
    public long? ValidUntil { get; init; }

    /// <summary>CONNECTION LIMIT: sessions at a time on one instance; -1 for any number.</summary>
    public int ConnectionLimit { get; init; } = -1;

    /// <summary>BYPASSRLS: policies of tables do not count.</summary>
    public bool BypassesPolicies { get; init; }

    /// <summary>False with NOINHERIT: the rights of its roles are there only behind SET ROLE.</summary>
    public bool Inherits { get; init; } = true;

    /// <summary>REPLICATION. It gives no right here, and is kept for catalogs and dumps.</summary>
    public bool Replicates { get; init; }

    /// <summary>ALTER USER ... SET: what its sessions begin with.</summary>
    public IReadOnlyDictionary<string, string> Settings { get; init; } = new Dictionary<string, string>();

    /// <summary>In the unit of <see cref="ValidUntil"/>; null for never.</summary>
    public long? PasswordExpires { get; init; }

    /// <summary>Verifiers of the last passwords, newest first.</summary>
    public IReadOnlyList<string> PasswordHistory { get; init; } = [];

    public bool HasPasswordAging => PasswordExpires is not null || PasswordHistory.Count > 0;

    /// <summary>Nothing has to be kept.</summary>
    public bool IsNone => ValidUntil is null && ConnectionLimit < 0 && !BypassesPolicies && Inherits && !Replicates && Settings.Count == 0
        && !HasPasswordAging;

    public static string Key(uint userId) => CatalogKey.User.With(userId);

    public ReadOnlyMemory<byte> ToRow(uint userId)
    {
        RowBuilder row = new RowBuilder(HasPasswordAging ? 4 : 2).Text(Key(userId)).Map(6)
            .Text("replication").Bool(Replicates).Text("until");
        _ = ValidUntil is { } end ? row.Number(end) : row.Nil();
        row.Text("connections").Number(ConnectionLimit).Text("bypassrls").Bool(BypassesPolicies).Text("noinherit").Bool(!Inherits).Text("settings").Map(Settings.Count);
        foreach ((string name, string value) in Settings)
        {
            row.Text(name).Text(value);
        }

        if (HasPasswordAging)
        {
            (PasswordExpires is { } expires ? row.Number(expires) : row.Nil()).Text(string.Join(' ', PasswordHistory));
        }

        return row.Row();
    }

    /// <summary>Reads a row; keys that it does not know are skipped.</summary>
    public static RoleAttributes Read(ReadOnlySpan<byte> tuple)
    {
        var row = new MsgPackReader(tuple);
        int fields = row.ReadArrayHead();
        row.Skip();
        RoleAttributes read = None;
        int count = row.ReadMapHead();
        for (int i = 0; i < count; i++)
        {
            switch (row.ReadString())
            {
                case "until":
                    read = read with { ValidUntil = row.TryReadNil() ? null : row.ReadInt64() };
                    break;
                case "connections":
                    read = read with { ConnectionLimit = (int)row.ReadInt64() };
                    break;
                case "bypassrls":
                    read = read with { BypassesPolicies = row.ReadBoolean() };
                    break;
                case "noinherit":
                    read = read with { Inherits = !row.ReadBoolean() };
                    break;
                case "replication":
                    read = read with { Replicates = row.ReadBoolean() };
                    break;
                case "settings":
                    read = read with { Settings = ReadSettings(ref row) };
                    break;
                default:
                    row.Skip();
                    break;
            }
        }

        return fields < 4 ? read : read with
        {
            PasswordExpires = row.TryReadNil() ? null : row.ReadInt64(),
            PasswordHistory = row.ReadString().Split(' ', StringSplitOptions.RemoveEmptyEntries),
        };
    }

    private static Dictionary<string, string> ReadSettings(ref MsgPackReader row)
    {
        var settings = new Dictionary<string, string>(StringComparer.OrdinalIgnoreCase);
        int count = row.ReadMapHead();
        for (int i = 0; i < count; i++)
        {
            string name = row.ReadString();
            settings[name] = row.ReadString();
        }

        return settings;
    }
}
