using Picodata.Core;
using Picodata.Storage.Files;

namespace Picodata.Sql;

/// <summary><see cref="SessionState.Settings"/> in MessagePack: the user's id, the database's oid, and the settings.</summary>
internal static class StoredSettings
{
    public static byte[] Write(SessionSettings settings, (uint User, uint Database) login)
    {
        var writer = new MsgPackWriter();
        writer.WriteUInt64(login.User);
        writer.WriteUInt64(login.Database);
        settings.Write(writer);
        return writer.ToArray();
    }

    /// <summary>Replaces a session's settings. The client knows them already, so none is reported.</summary>
    public static void Read(byte[] stored, SessionSettings settings, (uint User, uint Database) login)
    {
        var reader = new MsgPackReader(stored);
        if ((reader.ReadUInt32(), reader.ReadUInt32()) != login)
        {
            throw new DbException(SqlStates.AdminShutdown, "its user or its database has been replaced");
        }

        settings.Read(ref reader);
    }
}
