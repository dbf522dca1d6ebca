using System.Buffers;
using System.Text;
using Picodata.Core;

namespace Picodata.Sql.Types;

/// <summary>
/// An encoding that clients and their files may use, by PostgreSQL's name and number. The server itself holds Unicode.
/// In each of them ASCII stands for itself, and no other character has a zero byte or a line end in it. Thread-safe.
/// </summary>
public sealed class ClientEncoding
{
    private const int Utf8Page = 65001, NoPage = 0;

    public static readonly ClientEncoding Utf8 = new(6, "UTF8", Utf8Page, "unicode");

    private static readonly ClientEncoding[] All =
    [
        new(0, "SQL_ASCII", Utf8Page),
        new(1, "EUC_JP", 51932),
        new(2, "EUC_CN", 51936),
        new(3, "EUC_KR", 51949),
        new(4, "EUC_TW", NoPage),
        new(5, "EUC_JIS_2004", NoPage),
        Utf8,
        new(7, "MULE_INTERNAL", NoPage),
        new(8, "LATIN1", 28591, "iso88591"),
        new(9, "LATIN2", 28592, "iso88592"),
        new(10, "LATIN3", 28593, "iso88593"),
        new(11, "LATIN4", 28594, "iso88594"),
        new(12, "LATIN5", 28599, "iso88599"),
        new(13, "LATIN6", NoPage, "iso885910"),
        new(14, "LATIN7", 28603, "iso885913"),
        new(15, "LATIN8", NoPage, "iso885914"),
        new(16, "LATIN9", 28605, "iso885915"),
        new(17, "LATIN10", NoPage, "iso885916"),
        new(18, "WIN1256", 1256),
        new(19, "WIN1258", 1258, "abc"),
        new(20, "WIN866", 866, "alt"),
        new(21, "WIN874", 874),
        new(22, "KOI8R", 20866, "koi8"),
        new(23, "WIN1251", 1251, "win"),
        new(24, "WIN1252", 1252),
        new(25, "ISO_8859_5", 28595),
        new(26, "ISO_8859_6", 28596),
        new(27, "ISO_8859_7", 28597),
        new(28, "ISO_8859_8", 28598),
        new(29, "WIN1250", 1250),
        new(30, "WIN1253", 1253),
        new(31, "WIN1254", 1254),
        new(32, "WIN1255", 1255),
        new(33, "WIN1257", 1257),
        new(34, "KOI8U", 21866),
        new(35, "SJIS", 932, "shiftjis"),
        new(36, "BIG5", 950),
        new(37, "GBK", 936),
        new(38, "UHC", 949),
        new(39, "GB18030", 54936),
        new(40, "JOHAB", 1361),
        new(41, "SHIFT_JIS_2004", NoPage),
    ];

    private readonly int codePage;
    private readonly string?[] spellings;

    private ClientEncoding(int number, string name, int codePage, string? alias = null)
    {
        Number = number;
        Name = name;
        this.codePage = codePage;
        spellings = codePage == NoPage ? [Plain(name), alias] : [Plain(name), alias, $"win{codePage}", $"windows{codePage}", $"cp{codePage}"];
    }

    /// <summary>As <c>pg_char_to_encoding</c> gives it.</summary>
    public int Number { get; }

    public string Name { get; }

    /// <summary>True when nothing has to be converted.</summary>
    public bool IsUtf8 => codePage == Utf8Page;

    private Encoding Strict => field ??= Load(EncoderFallback.ExceptionFallback);

    private Encoding Lossy => field ??= Load(EncoderFallback.ReplacementFallback);

    /// <summary>Null for an unknown name. Case and punctuation do not count.</summary>
    public static ClientEncoding? Find(string name)
    {
        string plain = Plain(name);
        return Array.Find(All, encoding => encoding.spellings.Contains(plain));
    }

    /// <summary>Null for an unknown number.</summary>
    public static ClientEncoding? Find(long number) => Array.Find(All, encoding => encoding.Number == number);

    /// <summary>An encoding to convert with: 22023 for an unknown name, 0A000 for one without a conversion.</summary>
    public static ClientEncoding Get(string name) => Find(name) switch
    {
        null => throw new DbException(
            SqlStates.InvalidParameterValue, $"invalid encoding name \"{name}\"", hint: "Usual ones are UTF8, WIN1251, WIN1252, WIN866, KOI8R and LATIN1."),
        { codePage: NoPage } known => throw new DbException(
            SqlStates.FeatureNotSupported, $"conversion between {known.Name} and UTF8 is not supported", hint: "Use UTF8, as by PGCLIENTENCODING=UTF8."),
        { IsUtf8: true } => Utf8,
        var known => known,
    };

    /// <summary>22021 for bytes that are no text in this encoding, and for zero bytes.</summary>
    public string Decode(ReadOnlySpan<byte> bytes)
    {
        if (IsUtf8)
        {
            return TypeCodec.DecodeText(bytes);
        }

        try
        {
            return bytes.Contains((byte)0) ? throw Invalid([0]) : Strict.GetString(bytes);
        }
        catch (DecoderFallbackException failure)
        {
            throw Invalid(failure.BytesUnknown ?? []);
        }
    }

    /// <summary>22P05 for a character that this encoding lacks.</summary>
    public byte[] Encode(string text)
    {
        try
        {
            return (IsUtf8 ? Encoding.UTF8 : Strict).GetBytes(text);
        }
        catch (EncoderFallbackException failure)
        {
            char[] lacking = failure.IsUnknownSurrogate() ? [failure.CharUnknownHigh, failure.CharUnknownLow] : [failure.CharUnknown];
            throw new DbException(
                SqlStates.UntranslatableCharacter,
                $"character with byte sequence {Hex(Encoding.UTF8.GetBytes(lacking))} in encoding \"UTF8\" has no equivalent in encoding \"{Name}\"");
        }
    }

    /// <summary>For messages and labels, which must get through: a lacking character becomes a question mark.</summary>
    public byte[] EncodeLossy(string text) => Lossy.GetBytes(text);

    /// <summary>Appends what <see cref="Encode"/> gives.</summary>
    public void Write(string text, IBufferWriter<byte> output)
    {
        if (IsUtf8)
        {
            TypeCodec.WriteUtf8(text, output);
        }
        else
        {
            output.Write(Encode(text));
        }
    }

    /// <summary>The same text in this encoding; errors as of <see cref="Encode"/>.</summary>
    internal ReadOnlySpan<byte> FromUtf8(ReadOnlySpan<byte> utf8) => IsUtf8 ? utf8 : Encode(Encoding.UTF8.GetString(utf8));

    /// <summary>For text that comes in pieces. It throws <see cref="DecoderFallbackException"/>.</summary>
    internal Decoder NewDecoder() => Strict.GetDecoder();

    internal DbException Invalid(byte[] bytes, string? hint = null) =>
        new(SqlStates.CharacterNotInRepertoire, $"invalid byte sequence for encoding \"{Name}\": {Hex(bytes)}", hint: hint);

    private static string Hex(byte[] bytes) => string.Join(' ', bytes.Select(value => $"0x{value:x2}"));

    private static string Plain(string name) => string.Concat(name.Where(char.IsLetterOrDigit)).ToLowerInvariant();

    private Encoding Load(EncoderFallback lacking) =>
        CodePagesEncodingProvider.Instance.GetEncoding(codePage, lacking, DecoderFallback.ExceptionFallback)
        ?? Encoding.GetEncoding(codePage, lacking, DecoderFallback.ExceptionFallback);
}
