using System.Security.Cryptography;
using System.Text;
using Picodata.Core;

namespace Picodata.Sql.Functions;

/// <summary>Functions of PostgreSQL's extensions uuid-ossp and pgcrypto that are built in here.</summary>
internal static class ExtensionFunctions
{
    /// <summary>True for a function of any extension. PostgreSQL would have it in the schema that CREATE EXTENSION chose.</summary>
    public static bool HasName(string name) => TrigramFunctions.HasName(name) || name.StartsWith("uuid_", StringComparison.Ordinal)
        || name is "digest" or "hmac" or "gen_random_uuid" or "pg_stat_statements_reset";

    public static void Add(FunctionBuilder builder)
    {
        SqlType uuid = SqlType.Uuid, text = SqlType.Text, bytes = SqlType.Bytea;
        builder.Scalar("uuid_generate_v4", [], uuid, (_, context) => Datum.Uuid(context.Chance.NextUuid()), Volatility.Volatile);
        builder.Binary("uuid_generate_v3", uuid, text, uuid, (space, name) => NamedUuid(space, name, HashAlgorithmName.MD5, 3));
        builder.Binary("uuid_generate_v5", uuid, text, uuid, (space, name) => NamedUuid(space, name, HashAlgorithmName.SHA1, 5));
        builder.Scalar("uuid_nil", [], uuid, (_, _) => Datum.Uuid(Guid.Empty));
        foreach ((string name, int digit) in new[] { ("dns", 0), ("url", 1), ("oid", 2), ("x500", 4) })
        {
            // the name spaces of RFC 4122, appendix C
            builder.Scalar($"uuid_ns_{name}", [], uuid, (_, _) => Datum.Uuid(new Guid($"6ba7b81{digit}-9dad-11d1-80b4-00c04fd430c8")));
        }

        foreach (SqlType data in new[] { text, bytes })
        {
            builder.Binary("digest", data, text, bytes, (a, b) => Datum.Bytes(CryptographicOperations.HashData(Algorithm(b), BytesOf(a))));
            builder.Scalar("hmac", [data, data, text], bytes, (a, _) =>
                Datum.Bytes(CryptographicOperations.HmacData(Algorithm(a[2]), BytesOf(a[1]), BytesOf(a[0]))));
        }
    }

    private static byte[] BytesOf(Datum value) => value.Kind == DatumKind.Text ? Encoding.UTF8.GetBytes(value.AsText) : value.AsBytes;

    private static HashAlgorithmName Algorithm(Datum name) => name.AsText.ToUpperInvariant() is ("MD5" or "SHA1" or "SHA256" or "SHA384" or "SHA512") and var known
        ? new HashAlgorithmName(known)
        : throw new DbException(SqlStates.InvalidParameterValue, $"unknown hash algorithm \"{name.AsText}\"", hint: "Use md5, sha1, sha256, sha384 or sha512.");

    private static Datum NamedUuid(Datum space, Datum name, HashAlgorithmName algorithm, int version)
    {
        byte[] hash = CryptographicOperations.HashData(algorithm, [.. space.AsUuid.ToByteArray(bigEndian: true), .. BytesOf(name)]);
        hash[6] = (byte)((hash[6] & 0x0f) | (version << 4));
        hash[8] = (byte)((hash[8] & 0x3f) | 0x80);
        return Datum.Uuid(new Guid(hash.AsSpan(0, 16), bigEndian: true));
    }
}
