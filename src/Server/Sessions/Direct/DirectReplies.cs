using Picodata.PgWire;
using Picodata.Sql;
using Picodata.Storage.Files;

namespace Picodata.Server;

/// <summary>A <see cref="DirectReply"/> or an <see cref="AnswerPiece"/> in the body of a frame.</summary>
internal static class DirectReplies
{
    /// <summary>Reads what <see cref="Write"/> has written, and keeps nothing of these bytes.</summary>
    public static DirectReply Read(ReadOnlySpan<byte> bytes)
    {
        var reader = new MsgPackReader(bytes);
        DrawnValue[] drawn = DirectValues.ReadDrawn(ref reader);
        return reader.TryReadInt64(out long reason)
            ? DirectReply.Left((HomeReason)reason) with
            {
                Drawn = drawn,
                Description = reader.ReadBinary().ToArray(),
                Owner = reader.AtEnd ? null : reader.ReadString(),
            }
            : new DirectReply(reader.ReadBinary().ToArray())
            {
                Drawn = drawn,
                Block = DirectValues.ReadBlock(ref reader),
                End = (BlockEnd)reader.ReadInt64(),
                Shape = (ulong)reader.ReadInt64(),
                Description = reader.ReadBinary().ToArray(),
                HasError = reader.ReadBoolean(),
                Change = reader.AtEnd
                    ? null
                    : new SessionChange(reader.ReadBinary().ToArray(), new(reader.ReadBinary().ToArray()), (Discards)reader.ReadInt64()),
            };
    }

    /// <summary>Appends the drawn values, and then the answer with its fields, or the reason with any prompt and other owner.</summary>
    public static void Write(DirectReply reply, MsgPackWriter writer)
    {
        writer.WriteDrawn(reply.Drawn);
        if (reply.Answer is { } answer)
        {
            writer.WriteBinary(answer);
            writer.WriteBlock(reply.Block);
            writer.WriteInt64((long)reply.End);
            writer.WriteInt64((long)reply.Shape);
            writer.WriteBinary(reply.Description);
            writer.WriteBoolean(reply.HasError);
            if (reply.Change is { } change)
            {
                writer.WriteBinary(change.Settings);
                writer.WriteBinary(change.Profile.Bytes);
                writer.WriteInt64((long)change.Discards);
            }

            return;
        }

        writer.WriteInt64((long)reply.Reason);
        writer.WriteBinary(reply.Description);
        if (reply.Owner is { } owner)
        {
            writer.WriteString(owner);
        }
    }

    /// <summary>Reads what <see cref="WritePiece"/> has written, and keeps nothing of these bytes.</summary>
    public static AnswerPiece ReadPiece(ReadOnlySpan<byte> bytes)
    {
        var reader = new MsgPackReader(bytes);
        return new AnswerPiece(reader.ReadBinary().ToArray(), reader.ReadBoolean(), DirectValues.ReadBlock(ref reader));
    }

    public static void WritePiece(AnswerPiece piece, MsgPackWriter writer)
    {
        writer.WriteBinary(piece.Bytes);
        writer.WriteBoolean(piece.EndsMessage);
        writer.WriteBlock(piece.Failed);
    }
}
