using System.Buffers.Binary;
using System.Globalization;
using System.Security.Cryptography;
using System.Text;

namespace Picodata.Server;

/// <summary>
/// The last fields of a line of the audit log, which chain it to its writer's previous line.
///
/// 1. A line ends with <c>,"chain":"16 hex","prev":"32 hex","hash":"32 hex"}</c>. With a key, the last name is <c>hmac</c>.
/// 2. The hash is the first 128 bits of SHA-256, or of HMAC-SHA-256, over the line's UTF-8 bytes up to the quote that ends <c>prev</c>.
/// 3. <c>prev</c> is the hash of the previous line of the same chain, or 0 in its first line.
/// </summary>
internal readonly record struct AuditSeal(ulong Chain, UInt128 Previous, UInt128 Hash, bool IsKeyed)
{
    private const int LinkLength = 69, HashLength = 43, ShortestKey = 16;

    private const NumberStyles Hex = NumberStyles.AllowHexSpecifier;

    /// <summary>Appends the seal to a JSON object.</summary>
    public static (string Line, UInt128 Hash) Append(string json, ulong chain, UInt128 previous, byte[]? key)
    {
        string covered = $"{json[..^1]},\"chain\":\"{chain:x16}\",\"prev\":\"{previous:x32}\"";
        UInt128 hash = HashOf(covered, key);
        return ($"{covered},\"{(key is null ? "hash" : "hmac")}\":\"{hash:x32}\"}}", hash);
    }

    /// <summary>Null for a line that does not end with a seal.</summary>
    public static AuditSeal? Read(string line)
    {
        if (line.Length <= LinkLength + HashLength)
        {
            return null;
        }

        return line[^(LinkLength + HashLength)..].Split('"')
            is [",", "chain", ":", var chain, ",", "prev", ":", var previous, ",", var kind and ("hash" or "hmac"), ":", var hash, "}"]
            && ulong.TryParse(chain, Hex, null, out ulong id) && Parse(previous) is { } before && Parse(hash) is { } own
            && hash == $"{own:x32}"
                ? new AuditSeal(id, before, own, kind == "hmac")
                : null;
    }

    /// <summary>Null unless the text is a hash of 32 hexadecimal digits.</summary>
    public static UInt128? Parse(string text) => text.Length == 32 && UInt128.TryParse(text, Hex, null, out UInt128 hash) ? hash : null;

    /// <summary>Reads a key file. Line breaks at its end are ignored, because editors and secret stores add and remove them.</summary>
    public static byte[] ReadKey(string path)
    {
        const string Remedy = "make one with: openssl rand -hex 32 > FILE";
        try
        {
            byte[] key = File.ReadAllBytes(path).AsSpan().TrimEnd("\r\n"u8).ToArray();
            return key.Length >= ShortestKey
                ? key
                : throw new ConfigException($"the audit key {path} is shorter than {ShortestKey} bytes; {Remedy}");
        }
        catch (Exception refused) when (refused is IOException or UnauthorizedAccessException)
        {
            throw new ConfigException($"the audit key {path} cannot be read: {refused.Message.TrimEnd('.')}; {Remedy}");
        }
    }

    /// <summary>True when the line, from which this seal was read, is unchanged.</summary>
    public bool Covers(string line, byte[]? key) => HashOf(line[..^HashLength], key) == Hash;

    private static UInt128 HashOf(string text, byte[]? key)
    {
        byte[] bytes = Encoding.UTF8.GetBytes(text);
        return BinaryPrimitives.ReadUInt128BigEndian(key is null ? SHA256.HashData(bytes) : HMACSHA256.HashData(key, bytes));
    }
}
