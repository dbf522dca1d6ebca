using Picodata.Sql;

namespace Picodata.PgWire;

/// <summary>
/// The <see cref="SessionNews"/> of an instance that passes a session's bytes on, in front of the client's next bytes. There is no answer.
///
/// The message has type <see cref="SessionNotes.Type"/>. Its body begins with the session's key (int64), which shows that it is not the
/// client's, and a version (int16). Version 1 continues with the attempt in microseconds, and the lists of taken values, pending values,
/// settings, savepoints, portals and notifications, 1 for a failed block, its isolation level and its snapshot (empty names for none),
/// prepared statements in the form of <see cref="SessionNotes"/>, their descriptions, the last text, and the settings (empty for none) and
/// discards of a <see cref="SessionChange"/>. Version 0 comes from 0.2.0, and has none of these. The other fields of
/// <see cref="BlockState"/> follow when a block is handed over.
/// </summary>
internal static class RelayNotes
{
    private const short Version = 1;

    private delegate T Reader<T>(ref MessageParser message);

    /// <summary>The whole message.</summary>
    public static byte[] Write(SessionRest rest, SessionNews news)
    {
        BlockState? block = news.Block;
        using var writer = new FrameWriter();
        writer.Begin(SessionNotes.Type);
        writer.Int64(rest.Key);
        writer.Int16(Version);
        writer.Int64((long)news.Attempt.TotalMicroseconds);
        WriteList(writer, news.Taken, taken =>
        {
            writer.Int32((int)taken.SequenceOid);
            writer.Int64(taken.Value);
        });
        WriteList(writer, news.Pending, pending =>
        {
            writer.Int32((int)pending.SequenceOid);
            writer.Int64(pending.Value);
            writer.Int64(pending.RangeVersion);
            writer.Int32(pending.Count);
        });
        WriteList(writer, block?.Settings ?? [], setting =>
        {
            writer.CString(setting.Name);
            writer.CString(setting.Value);
            writer.Byte((byte)(setting.IsLocal ? 1 : 0));
        });
        WriteList(writer, block?.Savepoints ?? [], savepoint =>
        {
            writer.CString(savepoint.Name);
            writer.Int32(savepoint.Settings);
            WriteList(writer, savepoint.Parts, part => Write(writer, part));
            writer.Int32(savepoint.Notifications);
        });
        WriteList(writer, block?.Portals ?? [], portal => SessionNotes.WriteBytes(writer, portal.ToBytes()));
        WriteList(writer, block?.Notifications ?? [], sent =>
        {
            writer.Int32(sent.ProcessId);
            writer.CString(sent.Channel);
            writer.CString(sent.Payload);
        });
        writer.Byte((byte)(block is { IsFailed: true } ? 1 : 0));
        writer.CString(block?.Isolation ?? "");
        writer.CString(block?.Snapshot?.Keeper ?? "");
        writer.Int64(block?.Snapshot?.Cut ?? 0);
        WriteStatements(writer, news.Statements);
        writer.CString(news.LastText);
        SessionNotes.WriteBytes(writer, news.Change?.Settings ?? []);
        writer.Byte((byte)(news.Change?.Discards ?? Discards.None));
        if (block is not null)
        {
            Write(writer, block);
        }

        writer.End();
        return writer.Written.ToArray();
    }

    /// <summary>Tells the session what a message says. Null when it does not have the key.</summary>
    public static ValueTask? Tell(ISqlSession session, long key, ReadOnlySpan<byte> body)
    {
        var message = new MessageParser(body);
        if (body.Length < sizeof(long) || message.Int64() != key)
        {
            return null;
        }

        if (message.UInt16() != Version)
        {
            return message.IsAtEnd ? ValueTask.CompletedTask : session.TakeOverAsync(ReadBlock(ref message));
        }

        TimeSpan attempt = TimeSpan.FromMicroseconds(message.Int64());
        (uint, long)[] taken = ReadList(ref message, (ref from) => ((uint)from.Int32(), from.Int64()));
        DrawnValue[] pending = ReadList(
            ref message, (ref from) => new DrawnValue((uint)from.Int32(), from.Int64(), 0, from.Int64(), from.Int32()));
        BlockSetting[] settings = ReadList(ref message, (ref from) => new BlockSetting(from.CString(), from.CString(), from.Byte() != 0));
        BlockSavepoint[] savepoints = ReadList(
            ref message, (ref from) => new BlockSavepoint(from.CString(), from.Int32(), ReadList(ref from, ReadPart), from.Int32()));
        CarriedPortal[] portals = ReadList(ref message, (ref from) => CarriedPortal.Read(from.Take(from.Int32())));
        Notification[] notifications = ReadList(ref message, (ref from) => new Notification(from.Int32(), from.CString(), from.CString()));
        (bool isFailed, string isolation) = (message.Byte() != 0, message.CString());
        var snapshot = new BlockSnapshot(message.CString(), message.Int64());
        List<(string, UntoldStatement)> statements = ReadStatements(ref message);
        string lastText = message.CString();
        var change = new SessionChange(SessionNotes.ReadBytes(ref message), SessionProfile.None, (Discards)message.Byte());
        BlockState? block = message.IsAtEnd ? null : ReadBlock(ref message) with
        {
            Settings = settings,
            Savepoints = savepoints,
            Portals = portals,
            Notifications = notifications,
            IsFailed = isFailed,
            Isolation = isolation.Length > 0 ? isolation : null,
            Snapshot = snapshot.Keeper.Length > 0 ? snapshot : null,
        };
        var news = new SessionNews(taken, pending, attempt, block)
        {
            Statements = statements,
            LastText = lastText,
            Change = change.Settings.Length > 0 ? change : null,
        };
        return news.TellAsync(session);
    }

    private static void WriteStatements(FrameWriter writer, IReadOnlyList<(string Name, UntoldStatement Statement)> statements)
    {
        foreach ((string name, (DirectText? text, _)) in statements)
        {
            SessionNotes.WriteStatement(writer, name, text is null ? null : new StatementText(text, IsDirect: true));
        }

        SessionNotes.EndStatements(writer);
        foreach ((_, UntoldStatement statement) in statements)
        {
            SessionNotes.WriteBytes(writer, statement.Description);
        }
    }

    private static List<(string, UntoldStatement)> ReadStatements(ref MessageParser message)
    {
        List<(string Name, UntoldStatement Statement)> statements = [];
        SessionNotes.ReadStatements(ref message, (name, statement) => statements.Add((name, new UntoldStatement(statement?.Text, []))));
        for (int i = 0; i < statements.Count; i++)
        {
            statements[i] = (statements[i].Name, statements[i].Statement with { Description = SessionNotes.ReadBytes(ref message) });
        }

        return statements;
    }

    private static void WriteList<T>(FrameWriter writer, IReadOnlyList<T> items, Action<T> write)
    {
        writer.Int16((short)items.Count);
        foreach (T item in items)
        {
            write(item);
        }
    }

    private static T[] ReadList<T>(ref MessageParser message, Reader<T> read)
    {
        var items = new T[message.UInt16()];
        for (int i = 0; i < items.Length; i++)
        {
            items[i] = read(ref message);
        }

        return items;
    }

    private static void Write(FrameWriter writer, BlockState block)
    {
        writer.Bytes(block.Id.ToByteArray());
        writer.Int64(block.StartedAt.UtcTicks);
        writer.Byte(block.IsReadOnly switch { null => 0, false => 1, true => 2 });
        writer.CString(block.LastText);
        foreach (BlockPart part in block.Parts)
        {
            Write(writer, part);
        }
    }

    private static void Write(FrameWriter writer, BlockPart part)
    {
        writer.CString(part.Owner);
        writer.Int32(part.Statements);
        writer.Byte((byte)(part.HasWritten ? 1 : 0));
    }

    private static BlockPart ReadPart(ref MessageParser message) => new(message.CString(), message.Int32(), message.Byte() != 0);

    private static BlockState ReadBlock(ref MessageParser message)
    {
        var parts = new List<BlockPart>();
        (Guid id, DateTimeOffset startedAt) = (new Guid(message.Take(16)), new DateTimeOffset(message.Int64(), TimeSpan.Zero));
        var block = new BlockState(id, startedAt, message.Byte() switch { 0 => null, var mode => mode == 2 })
        {
            LastText = message.CString(),
        };
        while (!message.IsAtEnd)
        {
            parts.Add(ReadPart(ref message));
        }

        return block with { Parts = [.. parts] };
    }
}
