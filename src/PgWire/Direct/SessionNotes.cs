using System.Buffers.Binary;
using Picodata.Sql;

namespace Picodata.PgWire;

/// <summary>
/// What a session at the home tells the instance that passes its bytes on, behind each ReadyForQuery outside of a transaction. No client ever gets it.
///
/// The message has type <see cref="Type"/>. Its body: the bytes of the client that the session has read (int64); the length of the profile (int32; 0: none;
/// -1: as before) and the profile; then prepared statements that have come or gone. Each is its name and its text (empty: gone), and behind a text the
/// oids of its parameters as in Parse, and its shape (int64).
/// </summary>
internal sealed class SessionNotes
{
    public const byte Type = (byte)'y';

    /// <summary>Further prepared statements run at the home: the other instance keeps the texts, and counts them in nobody's memory.</summary>
    private const int MostStatements = 256;

    private readonly ISqlSession session;
    private readonly HashSet<string> changed = new(StringComparer.Ordinal);
    private readonly HashSet<string> told = new(StringComparer.Ordinal);
    private byte[]? toldProfile;

    public SessionNotes(ISqlSession session)
    {
        this.session = session;
        session.WatchStatements(changed);
    }

    /// <summary>Takes a note's body into what the other instance knows. Gives the bytes that the session has read.</summary>
    public static long Read(ReadOnlySpan<byte> body, ref byte[]? profile, Dictionary<string, DirectText> statements)
    {
        var message = new MessageParser(body);
        long read = BinaryPrimitives.ReadInt64BigEndian(message.Take(8));
        int length = message.Int32();
        profile = length < 0 ? profile : length == 0 ? null : message.Take(length).ToArray();
        while (!message.IsAtEnd)
        {
            (string name, string sql) = (message.CString(), message.CString());
            if (sql.Length == 0)
            {
                statements.Remove(name);
            }
            else
            {
                statements[name] = new DirectText(sql, message.ParameterOids(), BinaryPrimitives.ReadUInt64BigEndian(message.Take(8)));
            }
        }

        return read;
    }

    /// <param name="read">Bytes of the client behind its start-up packet; they end between two messages.</param>
    public void Write(FrameWriter writer, long read)
    {
        byte[]? profile = session.DirectProfile;
        writer.Begin(Type);
        writer.Int64(read);
        writer.Int32(ReferenceEquals(profile, toldProfile) ? -1 : profile?.Length ?? 0);
        writer.Bytes(ReferenceEquals(profile, toldProfile) ? default : profile);
        if (!ReferenceEquals(profile, toldProfile))
        {
            // their literals may mean something else now
            changed.UnionWith(told);
        }

        toldProfile = profile;
        if (profile is null)
        {
            // the encoding may not be UTF-8 now: what has to be taken back waits for a profile
            changed.IntersectWith(told);
        }
        else
        {
            foreach (string name in changed)
            {
                Write(writer, name);
            }

            changed.Clear();
        }

        writer.End();
    }

    private void Write(FrameWriter writer, string name)
    {
        bool wasTold = told.Remove(name);
        DirectText? text = told.Count < MostStatements ? session.DirectTextOf(name) : null;
        if (text is null && !wasTold)
        {
            return;
        }

        writer.CString(name);
        writer.CString(text?.Sql ?? "");
        if (text is not null)
        {
            told.Add(name);
            writer.Int16((short)text.ParameterOids!.Length);
            foreach (uint oid in text.ParameterOids)
            {
                writer.Int32((int)oid);
            }

            writer.Int64((long)text.Shape);
        }
    }
}
