using Picodata.Sql;

namespace Picodata.PgWire;

/// <summary>
/// What the instance that passes a session's bytes on tells the session, in front of the client's next bytes. There is no answer.
///
/// The message has type <see cref="SessionNotes.Type"/>. Its body begins with the session's key (int64), which shows that it is not the
/// client's. Then comes a count (int16): 0 when nothing was drawn from sequences, which is all that passes between releases. Else it is one
/// more than the sequences that follow, each with its oid and last value, and the pending value ends them. The fields of
/// <see cref="BlockState"/> follow when a block is handed over.
/// </summary>
internal static class RelayNotes
{
    /// <summary>The whole message; empty when there is nothing to tell.</summary>
    public static byte[] Write(SessionRest rest, DirectDraws draws, BlockState? block)
    {
        bool hasDrawn = draws.Taken.Count > 0 || draws.Pending is not null;
        if (!hasDrawn && block is null)
        {
            return [];
        }

        using var writer = new FrameWriter();
        writer.Begin(SessionNotes.Type);
        writer.Int64(rest.Key);
        writer.Int16((short)(hasDrawn ? draws.Taken.Count + 1 : 0));
        if (hasDrawn)
        {
            Write(writer, draws);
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

        if (message.UInt16() is > 0 and var count)
        {
            var taken = new (uint, long)[count - 1];
            for (int i = 0; i < taken.Length; i++)
            {
                taken[i] = ((uint)message.Int32(), message.Int64());
            }

            session.NoteDraws(taken, new DrawnValue((uint)message.Int32(), message.Int64(), RangeVersion: message.Int64()));
        }

        return message.IsAtEnd ? ValueTask.CompletedTask : session.TakeOverAsync(ReadBlock(ref message));
    }

    private static void Write(FrameWriter writer, DirectDraws draws)
    {
        foreach ((uint oid, long value) in draws.Taken)
        {
            writer.Int32((int)oid);
            writer.Int64(value);
        }

        DrawnValue pending = draws.Pending ?? default;
        writer.Int32((int)pending.SequenceOid);
        writer.Int64(pending.Value);
        writer.Int64(pending.RangeVersion);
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
