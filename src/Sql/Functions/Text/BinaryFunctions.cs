using System.Security.Cryptography;
using System.Text;
using Picodata.Core;
using Picodata.Sql.Types;

namespace Picodata.Sql.Functions;

/// <summary>Functions on bytes, hashes, uuids, encode and decode.</summary>
internal static class BinaryFunctions
{
    internal static void Add(FunctionBuilder builder)
    {
        SqlType text = SqlType.Text, bytes = SqlType.Bytea;
        builder.Unary("length", bytes, SqlType.Int4, a => Datum.Int(a.AsBytes.Length));
        builder.Unary("octet_length", bytes, SqlType.Int4, a => Datum.Int(a.AsBytes.Length));
        builder.Unary("bit_length", bytes, SqlType.Int4, a => Datum.Int(a.AsBytes.Length * 8L));
        builder.Binary("ltrim", bytes, bytes, bytes, (a, b) => Datum.Bytes(a.AsBytes.AsSpan().TrimStart(b.AsBytes).ToArray()));
        builder.Binary("rtrim", bytes, bytes, bytes, (a, b) => Datum.Bytes(a.AsBytes.AsSpan().TrimEnd(b.AsBytes).ToArray()));
        builder.Binary("btrim", bytes, bytes, bytes, (a, b) => Datum.Bytes(a.AsBytes.AsSpan().Trim(b.AsBytes).ToArray()));
        builder.Scalar("overlay", [bytes, bytes, SqlType.Int8], bytes, (a, _) => Datum.Bytes(Overlay(a[0].AsBytes, a[1].AsBytes, a[2].AsInt, a[1].AsBytes.Length)));
        builder.Scalar("overlay", [bytes, bytes, SqlType.Int8, SqlType.Int8], bytes, (a, _) => Datum.Bytes(Overlay(a[0].AsBytes, a[1].AsBytes, a[2].AsInt, a[3].AsInt)));
        builder.Unary("md5", text, text, a => Datum.Text(Convert.ToHexStringLower(MD5.HashData(Encoding.UTF8.GetBytes(a.AsText)))));
        builder.Unary("md5", bytes, text, a => Datum.Text(Convert.ToHexStringLower(MD5.HashData(a.AsBytes))));
        builder.Unary("sha256", bytes, bytes, a => Datum.Bytes(SHA256.HashData(a.AsBytes)));
        builder.Unary("sha384", bytes, bytes, a => Datum.Bytes(SHA384.HashData(a.AsBytes)));
        builder.Unary("sha512", bytes, bytes, a => Datum.Bytes(SHA512.HashData(a.AsBytes)));
        builder.Binary("encode", bytes, text, text, (a, b) => Datum.Text(Encode(a.AsBytes, b.AsText)));
        builder.Binary("decode", text, text, bytes, (a, b) => Datum.Bytes(Decode(a.AsText, b.AsText)));
        builder.Binary("substr", bytes, SqlType.Int8, bytes, (a, b) => Datum.Bytes(Slice(a.AsBytes, b.AsInt, long.MaxValue)));
        builder.Scalar("substr", [bytes, SqlType.Int8, SqlType.Int8], bytes, (a, _) => Datum.Bytes(Slice(a[0].AsBytes, a[1].AsInt, a[2].AsInt)));
        builder.Binary("substring", bytes, SqlType.Int8, bytes, (a, b) => Datum.Bytes(Slice(a.AsBytes, b.AsInt, long.MaxValue)));
        builder.Scalar("substring", [bytes, SqlType.Int8, SqlType.Int8], bytes, (a, _) => Datum.Bytes(Slice(a[0].AsBytes, a[1].AsInt, a[2].AsInt)));
        builder.Binary("get_byte", bytes, SqlType.Int8, SqlType.Int4, (a, b) => b.AsInt >= 0 && b.AsInt < a.AsBytes.Length
            ? Datum.Int(a.AsBytes[b.AsInt])
            : throw new DbException(SqlStates.ArraySubscriptError, $"index {b.AsInt} out of valid range, 0..{a.AsBytes.Length - 1}"));
        builder.Binary("length", bytes, text, SqlType.Int4, (a, b) => Datum.Int(ClientEncoding.Get(b.AsText).Decode(a.AsBytes).EnumerateRunes().Count()));
        builder.Binary("convert_from", bytes, text, text, (a, b) => Datum.Text(ClientEncoding.Get(b.AsText).Decode(a.AsBytes)));
        builder.Binary("convert_to", text, text, bytes, (a, b) => Datum.Bytes(ClientEncoding.Get(b.AsText).Encode(a.AsText)));
        builder.Scalar("convert", [bytes, text, text], bytes, (a, _) => Datum.Bytes(ClientEncoding.Get(a[2].AsText).Encode(ClientEncoding.Get(a[1].AsText).Decode(a[0].AsBytes))));
        builder.Scalar("gen_random_uuid", [], SqlType.Uuid, (_, context) => Datum.Uuid(context.Chance.NextUuid()), Volatility.Volatile);
    }

    private static byte[] Overlay(byte[] bytes, byte[] part, long from, long count) => from < 1
        ? throw new DbException(SqlStates.SubstringError, "negative substring length not allowed")
        : [.. Slice(bytes, 1, from - 1), .. part, .. Slice(bytes, from + count, int.MaxValue)];

    private static byte[] Slice(byte[] bytes, long from, long count)
    {
        if (count < 0)
        {
            throw new DbException(SqlStates.SubstringError, "negative substring length not allowed");
        }

        long end = (long)Int128.Min((Int128)from + count, bytes.Length + 1L);
        long start = Math.Max(from, 1);
        return end <= start ? [] : bytes[(int)(start - 1)..(int)(end - 1)];
    }

    private static string Encode(byte[] bytes, string format) => format.ToLowerInvariant() switch
    {
        "hex" => Convert.ToHexStringLower(bytes),
        "base64" => string.Join('\n', Convert.ToBase64String(bytes).Chunk(76).Select(line => new string(line))),
        "escape" => EscapeHigh(bytes),
        _ => throw new DbException(SqlStates.InvalidParameterValue, $"unrecognized encoding: \"{format}\""),
    };

    /// <summary>encode(..., 'escape') escapes zero and high bytes only.</summary>
    private static string EscapeHigh(byte[] bytes)
    {
        var text = new StringBuilder(bytes.Length);
        foreach (byte b in bytes)
        {
            _ = b == '\\' ? text.Append("\\\\")
                : b is 0 or > 0x7f ? text.Append('\\').Append(Convert.ToString(b, 8).PadLeft(3, '0'))
                : text.Append((char)b);
        }

        return text.ToString();
    }

    private static byte[] Decode(string text, string format)
    {
        switch (format.ToLowerInvariant())
        {
            case "hex":
                return ByteaCodec.ParseHex(text);
            case "base64":
                try
                {
                    return Convert.FromBase64String(text);
                }
                catch (FormatException wrong)
                {
                    throw new DbException(SqlStates.InvalidParameterValue, "invalid base64 end sequence", hint: "Input data is missing padding, is truncated, or is otherwise corrupted.", cause: wrong);
                }

            case "escape":
                return ByteaCodec.ParseEscaped(text);
            default:
                throw new DbException(SqlStates.InvalidParameterValue, $"unrecognized encoding: \"{format}\"");
        }
    }
}
