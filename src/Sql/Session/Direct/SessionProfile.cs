using System.Globalization;
using Picodata.Sql.Types;
using Picodata.Storage.Files;

namespace Picodata.Sql;

/// <summary>
/// What another instance needs to act for a session (docs/internals/direct.md). Every round asks for some of its settings, so they are
/// decoded once. Two profiles with the same bytes are equal. Immutable.
/// </summary>
public sealed class SessionProfile : IEquatable<SessionProfile>
{
    private const string IdleBlockTimeout = "idle_in_transaction_session_timeout";

    private readonly int hash;
    private readonly TimeSpan idleLimit, idleBlockLimit;

    /// <param name="bytes">The <see cref="Bytes"/> of a profile. The caller must not change them any more.</param>
    public SessionProfile(byte[] bytes)
    {
        var reader = new MsgPackReader(Bytes = bytes);
        (Login, DatabaseOid, Database) = (reader.ReadUInt32(), reader.ReadUInt32(), reader.ReadString());
        Settings.AddRange(reader.ReadRest(static (ref from) => (from.ReadString(), from.ReadString())));
        hash = SameBytes.Instance.GetHashCode(bytes);
        InvalidatesStatements = SettingOf("pico_stmt_invalidation") is not null;
        MayPreferReplica = SettingOf("read_preference") is not null;
        (idleLimit, idleBlockLimit) = (SpanOf(SettingOf("idle_session_timeout")), SpanOf(SettingOf(IdleBlockTimeout)));
    }

    /// <summary>For a request that needs no session.</summary>
    public static SessionProfile None { get; } = Of(0, 0, "", []);

    /// <summary>
    /// MessagePack values: the id of the user who has logged in, the oid and the name of the database, and then the names and stored
    /// values of the settings that differ from their defaults.
    /// </summary>
    public byte[] Bytes { get; }

    public uint DatabaseOid { get; }

    /// <summary>True when the session must stamp a statement that it describes.</summary>
    public bool InvalidatesStatements { get; }

    /// <summary>False when <c>read_preference</c> has its default.</summary>
    public bool MayPreferReplica { get; }

    public ClientEncoding Encoding => field ??= SettingOf("client_encoding") is { } name ? ClientEncoding.Get(name) : ClientEncoding.Utf8;

    internal uint Login { get; }

    internal string Database { get; }

    internal List<(string Name, string Value)> Settings { get; } = [];

    /// <summary>How long the client may be idle; zero for any time.</summary>
    /// <param name="block">Its open block, or null.</param>
    public TimeSpan IdleLimitIn(BlockState? block) => block is null ? idleLimit
        : Array.FindLast(block.Settings, static setting => setting.Name == IdleBlockTimeout).Value is { } own ? SpanOf(own)
        : idleBlockLimit;

    public bool Equals(SessionProfile? other) => ReferenceEquals(this, other) || Bytes.AsSpan().SequenceEqual(other?.Bytes);

    public override bool Equals(object? obj) => Equals(obj as SessionProfile);

    public override int GetHashCode() => hash;

    internal static SessionProfile Of(uint login, uint databaseOid, string database, IEnumerable<(string Name, string Value)> settings)
    {
        var writer = new MsgPackWriter();
        writer.WriteUInt64(login);
        writer.WriteUInt64(databaseOid);
        writer.WriteString(database);
        foreach ((string name, string value) in settings)
        {
            writer.WriteString(name);
            writer.WriteString(value);
        }

        return new SessionProfile(writer.ToArray());
    }

    private static TimeSpan SpanOf(string? milliseconds) =>
        milliseconds is null ? TimeSpan.Zero : TimeSpan.FromMilliseconds(double.Parse(milliseconds, CultureInfo.InvariantCulture));

    /// <summary>Null for a setting that has its default.</summary>
    private string? SettingOf(string name) => Settings.Find(setting => setting.Name == name).Value;
}
