using Picodata.PgWire;
using Picodata.Sql;
using Picodata.Storage.Files;

namespace Picodata.Server;

/// <summary>A <see cref="DirectReply"/> in the body of a frame.</summary>
internal static class DirectReplies
{
    /// <summary>Reads what <see cref="Write"/> has written, and keeps nothing of these bytes.</summary>
    public static DirectReply Read(ReadOnlySpan<byte> bytes)
    {
        var reader = new MsgPackReader(bytes);
        DrawnValue[] drawn = reader.ReadInt64() is > 0 and var count ? new DrawnValue[count] : [];
        for (int i = 0; i < drawn.Length; i++)
        {
            drawn[i] = DirectValues.ReadDrawn(ref reader);
        }

        if (reader.TryReadInt64(out long reason))
        {
            return DirectReply.Left((HomeReason)reason) with { Drawn = drawn };
        }

        return new DirectReply(reader.ReadBinary().ToArray())
        {
            Drawn = drawn,
            Changed = DirectValues.ReadSettings(ref reader),
            HasWritten = reader.ReadBoolean(),
            OtherParts = DirectValues.ReadParts(ref reader),
            Shape = (ulong)reader.ReadInt64(),
        };
    }

    /// <summary>
    /// Appends the drawn values, and then the reason, or the answer, the settings, whether the block has written, its other
    /// parts, and the shape.
    /// </summary>
    public static void Write(DirectReply reply, MsgPackWriter writer)
    {
        writer.WriteInt64(reply.Drawn.Length);
        foreach (DrawnValue drawn in reply.Drawn)
        {
            writer.Write(drawn);
        }

        if (reply.Answer is { } answer)
        {
            writer.WriteBinary(answer);
            writer.Write(reply.Changed);
            writer.WriteBoolean(reply.HasWritten);
            writer.Write(reply.OtherParts);
            writer.WriteInt64((long)reply.Shape);
        }
        else
        {
            writer.WriteInt64((long)reply.Reason);
        }
    }
}
