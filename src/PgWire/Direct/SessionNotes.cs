using System.Security.Cryptography;
using Picodata.Sql;

namespace Picodata.PgWire;

/// <summary>
/// What a session at the home tells the instance that passes its bytes on, behind each ReadyForQuery outside of a transaction. No client ever gets it.
///
/// The message has type <see cref="Type"/>. Its body: the bytes of the client that the session has read (int64); its key (int64); 1 when it has direct blocks;
/// the length of the profile (int32; 0: none; -1: as before) and the profile; the number of lent ranges (int16), and unless that is 0 their LSN and fields;
/// then prepared statements that have come or gone. Each is its name and its text (empty: gone), and behind a text the oids of its parameters as in Parse,
/// and its shape (int64).
/// </summary>
internal sealed class SessionNotes
{
    public const byte Type = (byte)'y';

    /// <summary>Further prepared statements run at the home: the other instance keeps the texts, and counts them in nobody's memory.</summary>
    private const int MostStatements = 256;

    private readonly ISqlSession session;
    private readonly HashSet<string> changed = new(StringComparer.Ordinal);
    private readonly HashSet<string> told = new(StringComparer.Ordinal);
    private readonly long key = BitConverter.ToInt64(RandomNumberGenerator.GetBytes(8));
    private byte[]? toldProfile;

    public SessionNotes(ISqlSession session)
    {
        this.session = session;
        session.WatchStatements(changed);
    }

    /// <summary>Takes a note's body into what the other instance knows.</summary>
    /// <param name="profile">Of the note before.</param>
    public static SessionRest Read(ReadOnlySpan<byte> body, byte[]? profile, Dictionary<string, DirectText> statements)
    {
        var message = new MessageParser(body);
        (long read, long key, bool hasBlocks, int length) = (message.Int64(), message.Int64(), message.Byte() != 0, message.Int32());
        profile = length < 0 ? profile : length == 0 ? null : message.Take(length).ToArray();
        int count = message.UInt16();
        LentRanges? ranges = count == 0 ? null : new LentRanges(message.Int64());
        for (int i = 0; i < count; i++)
        {
            ranges!.Add(new LentRange((uint)message.Int32(), message.Int64(), message.Int64(), message.Int32()));
        }

        while (!message.IsAtEnd)
        {
            (string name, string sql) = (message.CString(), message.CString());
            if (sql.Length == 0)
            {
                statements.Remove(name);
            }
            else
            {
                statements[name] = new DirectText(sql, message.ParameterOids(), (ulong)message.Int64());
            }
        }

        return new SessionRest(read, key, hasBlocks, profile, ranges);
    }

    /// <inheritdoc cref="RelayNotes.Tell"/>
    public ValueTask? Hear(ReadOnlySpan<byte> body) => RelayNotes.Tell(session, key, body);

    /// <param name="read">Bytes of the client behind its start-up packet; they end between two messages.</param>
    public void Write(FrameWriter writer, long read)
    {
        byte[]? profile = session.DirectProfile;
        writer.Begin(Type);
        writer.Int64(read);
        writer.Int64(key);

        // a notification would reach the client in the middle of a block
        writer.Byte((byte)(session.NotificationsArrive is null ? 1 : 0));
        writer.Int32(ReferenceEquals(profile, toldProfile) ? -1 : profile?.Length ?? 0);
        writer.Bytes(ReferenceEquals(profile, toldProfile) ? default : profile);
        Write(writer, profile is null ? null : session.LendRanges());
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

    private static void Write(FrameWriter writer, LentRanges? lent)
    {
        LentRange[] ranges = [.. lent?.All ?? []];
        writer.Int16((short)ranges.Length);
        if (ranges.Length > 0)
        {
            writer.Int64(lent!.Lsn);
        }

        foreach (LentRange range in ranges)
        {
            writer.Int32((int)range.SequenceOid);
            writer.Int64(range.Next);
            writer.Int64(range.Step);
            writer.Int32(range.Count);
        }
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
