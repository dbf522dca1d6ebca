using System.Security.Cryptography;
using Picodata.Sql;

namespace Picodata.PgWire;

/// <summary>
/// What a session at the home tells the instance that passes its bytes on, behind each ReadyForQuery outside of a transaction. No client ever gets it.
///
/// The message has type <see cref="Type"/>. Its body: the bytes of the client that the session has read (int64); its key (int64; 0: no blocks);
/// the length of the profile (int32; 0: none; -1: as before) and the profile; then prepared statements that have come or gone. Each is its name and its
/// text (empty: gone), and behind a text the oids of its parameters as in Parse, and its shape (int64).
///
/// In the other direction a message of this type hands a block over: the key, then the fields of <see cref="BlockState"/>.
/// It comes among the client's bytes. The key shows that it is not the client's.
/// </summary>
internal sealed class SessionNotes
{
    public const byte Type = (byte)'y';

    /// <summary>Further prepared statements run at the home: the other instance keeps the texts, and counts them in nobody's memory.</summary>
    private const int MostStatements = 256;

    private readonly ISqlSession session;
    private readonly HashSet<string> changed = new(StringComparer.Ordinal);
    private readonly HashSet<string> told = new(StringComparer.Ordinal);
    private readonly long key = BitConverter.ToInt64(RandomNumberGenerator.GetBytes(8)) | 1;
    private byte[]? toldProfile;

    public SessionNotes(ISqlSession session)
    {
        this.session = session;
        session.WatchStatements(changed);
    }

    /// <summary>Takes a note's body into what the other instance knows. Gives the bytes that the session has read.</summary>
    public static long Read(ReadOnlySpan<byte> body, out long key, ref byte[]? profile, Dictionary<string, DirectText> statements)
    {
        var message = new MessageParser(body);
        long read = message.Int64();
        key = message.Int64();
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
                statements[name] = new DirectText(sql, message.ParameterOids(), (ulong)message.Int64());
            }
        }

        return read;
    }

    /// <summary>The whole message that hands a block over.</summary>
    public static byte[] HandOver(long key, BlockState block)
    {
        using var writer = new FrameWriter();
        writer.Begin(Type);
        writer.Int64(key);
        writer.Bytes(block.Id.ToByteArray());
        writer.Int64(block.StartedAt.UtcTicks);
        writer.Byte(block.IsReadOnly switch { null => 0, false => 1, true => 2 });
        writer.Int32(block.Statements);
        writer.CString(block.Owner);
        writer.Byte((byte)(block.HasWritten ? 1 : 0));
        writer.CString(block.LastText);
        writer.End();
        return writer.Written.ToArray();
    }

    /// <summary>Null when the message is not the other instance's.</summary>
    public BlockState? ReadHandOver(ReadOnlySpan<byte> body)
    {
        var message = new MessageParser(body);
        if (body.Length < sizeof(long) || message.Int64() != key)
        {
            return null;
        }

        return new BlockState(new Guid(message.Take(16)), new DateTimeOffset(message.Int64(), TimeSpan.Zero), message.Byte() switch { 0 => null, var mode => mode == 2 })
        {
            Statements = message.Int32(),
            Owner = message.CString(),
            HasWritten = message.Byte() != 0,
            LastText = message.CString(),
        };
    }

    /// <param name="read">Bytes of the client behind its start-up packet; they end between two messages.</param>
    public void Write(FrameWriter writer, long read)
    {
        byte[]? profile = session.DirectProfile;
        writer.Begin(Type);
        writer.Int64(read);

        // a notification would reach the client in the middle of a block
        writer.Int64(session.NotificationsArrive is null ? key : 0);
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
