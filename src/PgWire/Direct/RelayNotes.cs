using Picodata.Sql;

namespace Picodata.PgWire;

/// <summary>
/// What the instance that passes a session's bytes on tells the session, in front of the client's next bytes. There is no answer.
///
/// The message has type <see cref="SessionNotes.Type"/>. Its body: the session's key (int64), which shows that it is not the client's; the number of sequences
/// whose values were taken (int16), each with its oid and their count (int32); then, when a block is handed over, the fields of <see cref="BlockState"/>.
/// </summary>
internal static class RelayNotes
{
    /// <summary>The whole message; empty when there is nothing to tell.</summary>
    public static byte[] Write(SessionRest rest, BlockState? block)
    {
        (uint SequenceOid, int Count)[] taken = [.. rest.Ranges?.Taken ?? []];
        if (taken.Length == 0 && block is null)
        {
            return [];
        }

        using var writer = new FrameWriter();
        writer.Begin(SessionNotes.Type);
        writer.Int64(rest.Key);
        writer.Int16((short)taken.Length);
        foreach ((uint oid, int count) in taken)
        {
            writer.Int32((int)oid);
            writer.Int32(count);
        }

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

        for (int left = message.UInt16(); left > 0; left--)
        {
            session.NoteTaken((uint)message.Int32(), message.Int32());
        }

        return message.IsAtEnd ? ValueTask.CompletedTask : session.TakeOverAsync(ReadBlock(ref message));
    }

    private static void Write(FrameWriter writer, BlockState block)
    {
        writer.Bytes(block.Id.ToByteArray());
        writer.Int64(block.StartedAt.UtcTicks);
        writer.Byte(block.IsReadOnly switch { null => 0, false => 1, true => 2 });
        writer.CString(block.LastText);
        foreach (BlockPart part in block.Parts)
        {
            writer.CString(part.Owner);
            writer.Int32(part.Statements);
            writer.Byte((byte)(part.HasWritten ? 1 : 0));
        }
    }

    private static BlockState ReadBlock(ref MessageParser message)
    {
        var parts = new List<BlockPart>();
        var block = new BlockState(new Guid(message.Take(16)), new DateTimeOffset(message.Int64(), TimeSpan.Zero), message.Byte() switch { 0 => null, var mode => mode == 2 })
        {
            LastText = message.CString(),
            Parts = parts,
        };
        while (!message.IsAtEnd)
        {
            parts.Add(new BlockPart(message.CString(), message.Int32(), message.Byte() != 0));
        }

        return block;
    }
}
