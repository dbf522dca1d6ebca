using System.Globalization;
using System.Text;
using Picodata.Sql.Types;
using Picodata.Storage.Files;

namespace Picodata.Sql;

/// <summary>
/// Writes and reads the profiles of sessions (docs/internals/direct.md). A profile is MessagePack values: the id of who has logged in, the
/// oid and the name of the database, then the names and stored values of the settings that differ from their defaults.
/// </summary>
public static class Profiles
{
    private const int FieldsBeforeSettings = 3;

    /// <summary>True when the session must stamp a statement that it describes.</summary>
    public static bool InvalidatesStatements(ReadOnlySpan<byte> profile) => SettingOf(profile, "pico_stmt_invalidation"u8) is not null;

    /// <summary>True when the home has to watch how long a block of this client is idle.</summary>
    public static bool LimitsIdleTime(ReadOnlySpan<byte> profile, BlockState block) =>
        SettingOf(profile, "idle_in_transaction_session_timeout"u8) is not null
        || block.Settings.Any(setting => setting.Name == "idle_in_transaction_session_timeout");

    /// <summary>The <c>idle_session_timeout</c>; zero for none.</summary>
    public static TimeSpan IdleLimitOf(ReadOnlySpan<byte> profile) => SettingOf(profile, "idle_session_timeout"u8) is { } milliseconds
        ? TimeSpan.FromMilliseconds(double.Parse(milliseconds, CultureInfo.InvariantCulture))
        : TimeSpan.Zero;

    public static ClientEncoding EncodingOf(ReadOnlySpan<byte> profile) =>
        SettingOf(profile, "client_encoding"u8) is { } name ? ClientEncoding.Get(name) : ClientEncoding.Utf8;

    /// <summary>A cheap test before <see cref="KeyFinder.ReaderOf"/>. False when only a primary may run the statement.</summary>
    public static bool MayPreferReplica(ReadOnlySpan<byte> profile, DirectText text) =>
        text.MayPreferReplica || SettingOf(profile, "read_preference"u8) is not null;

    /// <summary>The oid of the database.</summary>
    public static uint DatabaseOf(ReadOnlySpan<byte> profile)
    {
        var reader = new MsgPackReader(profile);
        reader.Skip();
        return reader.ReadUInt32();
    }

    internal static byte[] Write(uint login, uint databaseOid, string database, IEnumerable<(string Name, string Value)> settings)
    {
        var profile = new MsgPackWriter();
        profile.WriteUInt64(login);
        profile.WriteUInt64(databaseOid);
        profile.WriteString(database);
        foreach ((string name, string value) in settings)
        {
            profile.WriteString(name);
            profile.WriteString(value);
        }

        return profile.ToArray();
    }

    internal static (uint Login, uint DatabaseOid, string Database, List<(string Name, string Value)> Settings) Read(byte[] profile)
    {
        var reader = new MsgPackReader(profile);
        (uint login, uint databaseOid, string database) = (reader.ReadUInt32(), reader.ReadUInt32(), reader.ReadString());
        var settings = new List<(string, string)>();
        while (!reader.AtEnd)
        {
            settings.Add((reader.ReadString(), reader.ReadString()));
        }

        return (login, databaseOid, database, settings);
    }

    /// <summary>Null for a setting that has its default.</summary>
    private static string? SettingOf(ReadOnlySpan<byte> profile, ReadOnlySpan<byte> name)
    {
        var reader = new MsgPackReader(profile);
        for (int i = 0; i < FieldsBeforeSettings && !reader.AtEnd; i++)
        {
            reader.Skip();
        }

        while (!reader.AtEnd)
        {
            bool isWanted = reader.ReadStringBytes().SequenceEqual(name);
            ReadOnlySpan<byte> value = reader.ReadStringBytes();
            if (isWanted)
            {
                return Encoding.UTF8.GetString(value);
            }
        }

        return null;
    }
}
