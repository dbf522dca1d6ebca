using System.Buffers.Binary;
using System.Security.Cryptography;
using System.Text;
using Picodata.Core;

namespace Picodata.Sql.Functions;

/// <summary>The extension <c>uuid-ossp</c>.</summary>
internal static class UuidFunctions
{
    private static readonly DateTime GregorianStart = new(1582, 10, 15, 0, 0, 0, DateTimeKind.Utc);

    public static void Add(FunctionBuilder builder)
    {
        SqlType uuid = SqlType.Uuid, text = SqlType.Text;
        builder.Scalar("uuid_generate_v1", [], uuid, (_, context) => OfTime(context), Volatility.Volatile);
        builder.Scalar("uuid_generate_v1mc", [], uuid, (_, context) => OfTime(context), Volatility.Volatile);
        builder.Scalar("uuid_generate_v4", [], uuid, (_, context) => Datum.Uuid(context.Chance.NextUuid()), Volatility.Volatile);
        builder.Binary("uuid_generate_v3", uuid, text, uuid, (space, name) => OfName(space, name, HashAlgorithmName.MD5, 3));
        builder.Binary("uuid_generate_v5", uuid, text, uuid, (space, name) => OfName(space, name, HashAlgorithmName.SHA1, 5));
        builder.Scalar("uuid_nil", [], uuid, (_, _) => Datum.Uuid(Guid.Empty));
        foreach ((string name, int digit) in new[] { ("dns", 0), ("url", 1), ("oid", 2), ("x500", 4) })
        {
            // the name spaces of RFC 4122, appendix C
            builder.Scalar($"uuid_ns_{name}", [], uuid, (_, _) => Datum.Uuid(new Guid($"6ba7b81{digit}-9dad-11d1-80b4-00c04fd430c8")));
        }
    }

    /// <summary>The node is a random multicast address (RFC 4122, 4.5), so no value reveals the machine.</summary>
    private static Datum OfTime(EvaluationContext context)
    {
        long ticks = context.Time.GetUtcNow().UtcTicks - GregorianStart.Ticks;
        byte[] bytes = context.Chance.NextUuid().ToByteArray(bigEndian: true);
        BinaryPrimitives.WriteUInt32BigEndian(bytes, unchecked((uint)ticks));
        BinaryPrimitives.WriteUInt16BigEndian(bytes.AsSpan(4), unchecked((ushort)(ticks >> 32)));
        BinaryPrimitives.WriteUInt16BigEndian(bytes.AsSpan(6), (ushort)(ticks >> 48));
        bytes[10] |= 1;
        return WithVersion(bytes, 1);
    }

    private static Datum OfName(Datum space, Datum name, HashAlgorithmName algorithm, int version) => WithVersion(
        CryptographicOperations.HashData(algorithm, [.. space.AsUuid.ToByteArray(bigEndian: true), .. Encoding.UTF8.GetBytes(name.AsText)]),
        version);

    private static Datum WithVersion(byte[] bytes, int version)
    {
        bytes[6] = (byte)((bytes[6] & 0x0f) | (version << 4));
        bytes[8] = (byte)((bytes[8] & 0x3f) | 0x80);
        return Datum.Uuid(new Guid(bytes.AsSpan(0, 16), bigEndian: true));
    }
}
