using System.Text;
using Picodata.Core;
using Picodata.Sql.Types;

namespace Picodata.Sql.Commands;

/// <summary>
/// Turns text and CSV data into UTF-8 before lines are looked for. Pieces may be cut anywhere.
///
/// The first bytes may say what the file is. UTF-8's byte order mark is dropped, and outweighs any other encoding.
/// UTF-16 is refused: psql drops what follows a zero byte in a line, so such a file never arrives whole.
/// </summary>
internal sealed class CopyDecoder(ClientEncoding encoding, CopyReader reader)
{
    private const int HeadLength = 4;

    private List<byte>? head = [];
    private Decoder? decoder;

    /// <summary>UTF-8's byte order mark.</summary>
    public static ReadOnlySpan<byte> Mark => [0xEF, 0xBB, 0xBF];

    /// <summary>Behind an error: the line that it is about, from 1.</summary>
    public long LineNumber { get; private set; } = 1;

    /// <summary>Gives the reader a piece; an empty one ends the data. 22021 for what is no text in the encoding.</summary>
    public void Append(ReadOnlySpan<byte> piece)
    {
        bool isLast = piece.IsEmpty;
        if (head is not null)
        {
            head.AddRange(piece);
            if (head.Count < HeadLength && !isLast)
            {
                return;
            }

            piece = Begin(head.ToArray());
            head = null;
        }

        reader.Append(decoder is null ? piece : Convert(decoder, piece, isLast));
    }

    private ReadOnlySpan<byte> Begin(ReadOnlySpan<byte> data)
    {
        if (data.StartsWith(Mark))
        {
            return data[Mark.Length..];
        }

        if (data is [0xFF, 0xFE, ..] or [0xFE, 0xFF, ..] or [0, ..] or [_, 0, ..])
        {
            throw encoding.Invalid([data[0] >= 0xFE ? data[0] : (byte)0], "The file seems to be UTF-16 (\"Unicode text\"). Save it as UTF-8.");
        }

        if (data is [0x50, 0x4B, 3, 4, ..] or [0xD0, 0xCF, 0x11, 0xE0, ..] or [0x1F, 0x8B, 8, ..])
        {
            throw new DbException(SqlStates.BadCopyFileFormat, "the data is a workbook or an archive, not text", hint: "Save it as CSV, or unpack it.");
        }

        decoder = encoding.IsUtf8 ? null : encoding.NewDecoder();
        return data;
    }

    private byte[] Convert(Decoder from, ReadOnlySpan<byte> piece, bool isLast)
    {
        try
        {
            char[] text = new char[from.GetCharCount(piece, isLast) + 1];
            int length = from.GetChars(piece, text, isLast);
            LineNumber += piece.Count((byte)'\n');
            return Encoding.UTF8.GetBytes(text, 0, length);
        }
        catch (DecoderFallbackException failure)
        {
            LineNumber += piece[..Math.Clamp(failure.Index, 0, piece.Length)].Count((byte)'\n');
            throw encoding.Invalid(failure.BytesUnknown ?? []);
        }
    }
}
