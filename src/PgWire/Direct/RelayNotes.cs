using Picodata.Sql;

namespace Picodata.PgWire;

/// <summary>
/// The <see cref="SessionNews"/> of an instance that passes a session's bytes on, in front of the client's next bytes. There is no answer.
///
/// The message has type <see cref="SessionNotes.Type"/>. Its body begins with the session's key (int64), which shows that it is not the
/// client's, and a version (int16). Version 1 continues with the attempt in microseconds, the bytes of
/// <see cref="DirectValues.Pack"/>, prepared statements in the form of <see cref="SessionNotes"/>, their descriptions, the last text, and
/// the settings (empty for none) and discards of a <see cref="SessionChange"/>. Version 0 comes from 0.2.0, and has only a block, if any.
/// </summary>
internal static class RelayNotes
{
    private const short Version = 1;

    /// <summary>The whole message.</summary>
    public static byte[] Write(SessionRest rest, SessionNews news)
    {
        using var writer = new FrameWriter();
        writer.Begin(SessionNotes.Type);
        writer.Int64(rest.Key);
        writer.Int16(Version);
        writer.Int64((long)news.Attempt.TotalMicroseconds);
        SessionNotes.WriteBytes(writer, DirectValues.Pack(news.Taken, news.Pending, news.Block));
        WriteStatements(writer, news.Statements);
        writer.CString(news.LastText);
        SessionNotes.WriteBytes(writer, news.Change?.Settings ?? []);
        writer.Byte((byte)(news.Change?.Discards ?? Discards.None));
        writer.End();
        return writer.Written.ToArray();
    }

    /// <summary>Tells the session what a message says. Null when it does not have the key.</summary>
    /// <param name="held">How long the message has waited here.</param>
    public static ValueTask? Tell(ISqlSession session, long key, ReadOnlySpan<byte> body, TimeSpan held = default)
    {
        var message = new MessageParser(body);
        if (body.Length < sizeof(long) || message.Int64() != key)
        {
            return null;
        }

        if (message.UInt16() != Version)
        {
            return message.IsAtEnd ? ValueTask.CompletedTask : session.Handover!.TakeOverAsync(ReadBlock(ref message));
        }

        TimeSpan attempt = TimeSpan.FromMicroseconds(message.Int64()) + held;
        ((uint, long)[] taken, DrawnValue[] pending, BlockState? block) = DirectValues.Unpack(message.Take(message.Int32()));
        List<(string, UntoldStatement)> statements = ReadStatements(ref message);
        string lastText = message.CString();
        var change = new SessionChange(SessionNotes.ReadBytes(ref message), SessionProfile.None, (Discards)message.Byte());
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

    /// <summary>Reads the block of version 0.</summary>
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
            parts.Add(new BlockPart(message.CString(), message.Int32(), message.Byte() != 0));
        }

        return block with { Parts = [.. parts] };
    }
}
