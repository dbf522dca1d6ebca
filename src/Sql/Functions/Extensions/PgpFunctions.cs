using System.Text;
using Org.BouncyCastle.Bcpg;
using Org.BouncyCastle.Bcpg.OpenPgp;
using Org.BouncyCastle.Security;
using Picodata.Core;
using Picodata.Sql.Types;

namespace Picodata.Sql.Functions;

/// <summary>The functions of <c>pgcrypto</c> for OpenPGP messages under a password.</summary>
internal static class PgpFunctions
{
    private const int Piece = 1 << 16;

    public static void Add(FunctionBuilder builder)
    {
        SqlType text = SqlType.Text, bytes = SqlType.Bytea;
        foreach ((string suffix, SqlType data) in new[] { ("", text), ("_bytea", bytes) })
        {
            foreach (SqlType[] rest in new SqlType[][] { [text], [text, text] })
            {
                builder.Scalar("pgp_sym_encrypt" + suffix, [data, .. rest], bytes, (a, _) => Encrypt(a), Volatility.Volatile);
                builder.Scalar("pgp_sym_decrypt" + suffix, [bytes, .. rest], data, (a, _) => Decrypt(a, asText: data == text));
            }
        }
    }

    private static Datum Encrypt(ReadOnlySpan<Datum> arguments)
    {
        bool isText = arguments[0].Kind == DatumKind.Text;
        byte[] data = isText ? Encoding.UTF8.GetBytes(arguments[0].AsText) : arguments[0].AsBytes;
        RunningStatement.RequireRoom(2L * data.Length);
        (SymmetricKeyAlgorithmTag cipher, CompressionAlgorithmTag compression) = Options(arguments);
        var encryption = new PgpEncryptedDataGenerator(cipher, withIntegrityPacket: true, new SecureRandom());
        encryption.AddMethodUtf8(arguments[1].AsText.ToCharArray(), HashAlgorithmTag.Sha1);
        using var message = new MemoryStream();
        using (Stream encrypted = encryption.Open(message, new byte[Piece]))
        using (Stream? packed = compression == CompressionAlgorithmTag.Uncompressed ? null : Pack(compression, encrypted))
        using (Stream literal = new PgpLiteralDataGenerator().Open(
            packed ?? encrypted, isText ? PgpLiteralData.Text : PgpLiteralData.Binary, "", data.Length, DateTime.UnixEpoch))
        {
            for (int at = 0; at < data.Length; at += Piece)
            {
                RunningStatement.ThrowIfCancelled();
                literal.Write(data, at, Math.Min(Piece, data.Length - at));
            }
        }

        return Datum.Bytes(message.ToArray());
    }

    private static Stream Pack(CompressionAlgorithmTag compression, Stream output) =>
        new PgpCompressedDataGenerator(compression).Open(output);

    private static Datum Decrypt(ReadOnlySpan<Datum> arguments, bool asText)
    {
        Options(arguments);
        try
        {
            using var message = new MemoryStream(arguments[0].AsBytes);
            if (new PgpObjectFactory(message).NextPgpObject() is not PgpEncryptedDataList { Count: 1 } list
                || list[0] is not PgpPbeEncryptedData encrypted)
            {
                throw Corrupt();
            }

            PgpObject? inner = new PgpObjectFactory(encrypted.GetDataStreamUtf8(arguments[1].AsText.ToCharArray())).NextPgpObject();
            inner = inner is PgpCompressedData packed ? new PgpObjectFactory(packed.GetDataStream()).NextPgpObject() : inner;
            byte[] data = inner is PgpLiteralData literal ? ReadAll(literal.GetInputStream()) : throw Corrupt();
            return encrypted.IsIntegrityProtected() && !encrypted.Verify() ? throw Corrupt()
                : !asText ? Datum.Bytes(data)
                : literal.Format != PgpLiteralData.Binary ? Datum.Text(TypeCodec.DecodeText(data))
                : throw new DbException(SqlStates.ExternalRoutineInvocation, "not text data", hint: "Use pgp_sym_decrypt_bytea.");
        }
        catch (Exception failure) when (failure is not (DbException or OutOfMemoryException))
        {
            // The library has no one exception for damaged input.
            throw Corrupt(failure);
        }
    }

    private static byte[] ReadAll(Stream input)
    {
        using var all = new MemoryStream();
        var piece = new byte[Piece];
        while (input.Read(piece, 0, Piece) is > 0 and var count)
        {
            RunningStatement.ThrowIfCancelled();
            LargeText.Require(all.Length + count);
            all.Write(piece, 0, count);
        }

        return all.ToArray();
    }

    private static DbException Corrupt(Exception? cause = null) =>
        new(SqlStates.ExternalRoutineInvocation, "wrong key or corrupt data", cause: cause);

    /// <summary>Reads the third argument, such as <c>compress-algo=1, cipher-algo=aes256</c>.</summary>
    private static (SymmetricKeyAlgorithmTag Cipher, CompressionAlgorithmTag Compression) Options(ReadOnlySpan<Datum> arguments)
    {
        (SymmetricKeyAlgorithmTag, CompressionAlgorithmTag) options =
            (SymmetricKeyAlgorithmTag.Aes128, CompressionAlgorithmTag.Uncompressed);
        string written = arguments.Length > 2 ? LargeText.Replace(arguments[2].AsText, " ", "").ToLowerInvariant() : "";
        foreach (string option in LargeText.Split(written, ",").Select(range => written[range]))
        {
            options = option switch
            {
                "" => options,
                "cipher-algo=aes" or "cipher-algo=aes128" => (SymmetricKeyAlgorithmTag.Aes128, options.Item2),
                "cipher-algo=aes192" => (SymmetricKeyAlgorithmTag.Aes192, options.Item2),
                "cipher-algo=aes256" => (SymmetricKeyAlgorithmTag.Aes256, options.Item2),
                "compress-algo=0" => (options.Item1, CompressionAlgorithmTag.Uncompressed),
                "compress-algo=1" => (options.Item1, CompressionAlgorithmTag.Zip),
                "compress-algo=2" => (options.Item1, CompressionAlgorithmTag.ZLib),
                _ => throw new DbException(
                    SqlStates.FeatureNotSupported, $"the PGP option \"{option}\" is not supported",
                    hint: "The options are cipher-algo (aes128, aes192, aes256) and compress-algo (0, 1, 2)."),
            };
        }

        return options;
    }
}
