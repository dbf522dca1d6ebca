using System.Globalization;
using System.Security.Cryptography;
using System.Text;
using Org.BouncyCastle.Crypto.Generators;
using Org.BouncyCastle.Security;
using Picodata.Core;

namespace Picodata.Sql.Functions;

/// <summary>The hashes, passwords and raw ciphers of <c>pgcrypto</c>. The algorithms are the platform's or Bouncy Castle's.</summary>
internal static class CryptoFunctions
{
    private const int MostRandomBytes = 1024, AesBlock = 16, SaltCharacters = 22;

    /// <summary>The library cannot be cancelled, and the highest cost takes about a second.</summary>
    private const int LeastCost = 4, DefaultCost = 6, MostCost = 14;

    private const string Base64 = "ABCDEFGHIJKLMNOPQRSTUVWXYZabcdefghijklmnopqrstuvwxyz0123456789+/";
    private const string BcryptBase64 = "./ABCDEFGHIJKLMNOPQRSTUVWXYZabcdefghijklmnopqrstuvwxyz0123456789";

    public static void Add(FunctionBuilder builder)
    {
        SqlType text = SqlType.Text, bytes = SqlType.Bytea;
        foreach (SqlType data in new[] { text, bytes })
        {
            builder.Binary("digest", data, text, bytes, (a, b) => Datum.Bytes(Digest(b.AsText, BytesOf(a))));
            builder.Scalar("hmac", [data, data, text], bytes, (a, _) => Datum.Bytes(Hmac(a[2].AsText, BytesOf(a[1]), BytesOf(a[0]))));
        }

        builder.Scalar("gen_random_bytes", [SqlType.Int8], bytes, (a, _) => RandomBytes(a[0].AsInt), Volatility.Volatile);
        builder.Scalar("gen_salt", [text], text, (a, _) => Salt(a[0].AsText, DefaultCost), Volatility.Volatile);
        builder.Scalar("gen_salt", [text, SqlType.Int8], text, (a, _) => Salt(a[0].AsText, a[1].AsInt), Volatility.Volatile);
        builder.Binary("crypt", text, text, text, (password, salt) => Crypt(password.AsText, salt.AsText));
        foreach ((string name, bool encrypts) in new[] { ("encrypt", true), ("decrypt", false) })
        {
            builder.Scalar(name, [bytes, bytes, text], bytes, (a, _) => Cipher(encrypts, a[0].AsBytes, a[1].AsBytes, [], a[2].AsText));
            builder.Scalar(name + "_iv", [bytes, bytes, bytes, text], bytes, (a, _) =>
                Cipher(encrypts, a[0].AsBytes, a[1].AsBytes, a[2].AsBytes, a[3].AsText));
        }
    }

    /// <summary>The platform has no SHA-224.</summary>
    public static byte[] Sha224(byte[] data) => DigestUtilities.CalculateDigest("SHA-224", data);

    private static byte[] BytesOf(Datum value) => value.Kind == DatumKind.Text ? Encoding.UTF8.GetBytes(value.AsText) : value.AsBytes;

    private static bool IsSha224(string name) => name.Equals("sha224", StringComparison.OrdinalIgnoreCase);

    private static byte[] Digest(string name, byte[] data) =>
        IsSha224(name) ? Sha224(data) : CryptographicOperations.HashData(Algorithm(name), data);

    private static byte[] Hmac(string name, byte[] key, byte[] data) =>
        IsSha224(name) ? HmacSha224(key, data) : CryptographicOperations.HmacData(Algorithm(name), key, data);

    private static byte[] HmacSha224(byte[] key, byte[] data) =>
        MacUtilities.CalculateMac("HMAC-SHA224", new Org.BouncyCastle.Crypto.Parameters.KeyParameter(key), data);

    private static HashAlgorithmName Algorithm(string name) =>
        name.ToUpperInvariant() is ("MD5" or "SHA1" or "SHA256" or "SHA384" or "SHA512") and var known
            ? new HashAlgorithmName(known)
            : throw new DbException(
                SqlStates.InvalidParameterValue, $"unknown hash algorithm \"{name}\"",
                hint: "Use md5, sha1, sha224, sha256, sha384 or sha512.");

    private static Datum RandomBytes(long count) => count is >= 1 and <= MostRandomBytes
        ? Datum.Bytes(RandomNumberGenerator.GetBytes((int)count))
        : throw new DbException(SqlStates.ExternalRoutineInvocation, $"the length must be from 1 to {MostRandomBytes}");

    private static Datum Salt(string kind, long cost)
    {
        if (!kind.Equals("bf", StringComparison.OrdinalIgnoreCase))
        {
            throw kind.ToUpperInvariant() is "MD5" or "DES" or "XDES"
                ? OnlyBlowfish()
                : new DbException(SqlStates.InvalidParameterValue, $"unknown salt algorithm \"{kind}\"", hint: "Use bf.");
        }

        string salt = Recode(Convert.ToBase64String(RandomNumberGenerator.GetBytes(16))[..SaltCharacters], Base64, BcryptBase64);
        return Datum.Text(string.Create(CultureInfo.InvariantCulture, $"$2a${CheckCost(cost == 0 ? DefaultCost : cost):00}${salt}"));
    }

    /// <param name="setting">A salt or a whole hash, such as <c>$2a$06$</c> and 22 characters.</param>
    private static Datum Crypt(string password, string setting)
    {
        if (setting is not ['$', '2', 'a' or 'b' or 'y', '$', .. var rest])
        {
            throw OnlyBlowfish();
        }

        if (rest is not [>= '0' and <= '9', >= '0' and <= '9', '$', .. { Length: >= SaltCharacters } written]
            || written.AsSpan(0, SaltCharacters).ContainsAnyExcept(BcryptBase64))
        {
            throw new DbException(SqlStates.InvalidParameterValue, "invalid salt", hint: "Make one with gen_salt('bf').");
        }

        byte[] salt = Convert.FromBase64String(Recode(written[..SaltCharacters], BcryptBase64, Base64) + "AA")[..16];
        int cost = CheckCost(int.Parse(rest.AsSpan(0, 2), CultureInfo.InvariantCulture));
        return Datum.Text(OpenBsdBCrypt.Generate(setting[1..3], password.ToCharArray(), salt, cost));
    }

    private static int CheckCost(long cost) => cost switch
    {
        < LeastCost or > 31 => throw new DbException(SqlStates.InvalidParameterValue, $"the cost must be from {LeastCost} to {MostCost}"),
        > MostCost => throw new DbException(SqlStates.FeatureNotSupported, $"a bcrypt cost above {MostCost} is not supported"),
        _ => (int)cost,
    };

    private static string Recode(string text, string from, string to) => string.Concat(text.Select(c => to[from.IndexOf(c)]));

    private static DbException OnlyBlowfish() =>
        new(SqlStates.FeatureNotSupported, "password hashes other than bcrypt are not supported", hint: "Use gen_salt('bf').");

    /// <param name="kind">As <c>aes-cbc/pad:pkcs</c>. The key and the vector are filled up with zeros.</param>
    private static Datum Cipher(bool encrypts, byte[] data, byte[] key, byte[] vector, string kind)
    {
        string[] parts = kind.ToLowerInvariant().Split('/');
        if (parts is not ([_] or [_, "pad:pkcs" or "pad:none"]) || parts[0] is not ("aes" or "aes-cbc" or "aes-ecb"))
        {
            throw new DbException(
                SqlStates.FeatureNotSupported, $"cipher \"{kind}\" is not supported",
                hint: "Use aes, aes-cbc or aes-ecb, with /pad:pkcs or /pad:none.");
        }

        RunningStatement.RequireRoom(data.Length + AesBlock);
        PaddingMode padding = parts is [_, "pad:none"] ? PaddingMode.None : PaddingMode.PKCS7;
        Array.Resize(ref key, key.Length <= 16 ? 16 : key.Length <= 24 ? 24 : 32);
        Array.Resize(ref vector, AesBlock);
        using Aes aes = Aes.Create();
        aes.Key = key;
        try
        {
            return Datum.Bytes((parts[0] == "aes-ecb", encrypts) switch
            {
                (true, true) => aes.EncryptEcb(data, padding),
                (true, false) => aes.DecryptEcb(data, padding),
                (false, true) => aes.EncryptCbc(data, vector, padding),
                (false, false) => aes.DecryptCbc(data, vector, padding),
            });
        }
        catch (Exception failure) when (failure is CryptographicException or ArgumentException)
        {
            throw new DbException(
                SqlStates.ExternalRoutineInvocation,
                encrypts ? "encrypt error: the data is no multiple of 16 bytes" : "decrypt error: wrong key or corrupt data",
                cause: failure);
        }
    }
}
