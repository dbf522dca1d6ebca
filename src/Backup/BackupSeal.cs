using System.Buffers.Binary;
using System.Security.Cryptography;
using System.Text;

namespace Picodata.Backup;

/// <summary>How a backup is encrypted (docs/reference/backup-format.md).</summary>
public sealed record BackupEncryption(string Cipher, IReadOnlyList<SealedKey> Keys);

/// <summary>The data key, as the owner of one private key can read it.</summary>
/// <param name="Recipient">SHA-256 of his public key.</param>
/// <param name="Key">In Base64.</param>
public sealed record SealedKey(string Recipient, string Key);

/// <summary>
/// The data key of one backup, and what is made of it.
///
/// E1 No key and nonce are used for two contents: the data key is drawn for one backup, a file's key is made of it and of the name, and a name is written once in a backup.
/// E2 A chunk opens only where it was written, and the last one only as the last.
/// </summary>
internal sealed class BackupSeal(byte[] dataKey)
{
    public const string Cipher = "AES-256-GCM";
    public const int ChunkBytes = 64 << 10, TagBytes = 16, KeyBytes = 32;
    private const int NonceBytes = 12;

    /// <summary>An encrypted file begins with this.</summary>
    public static ReadOnlySpan<byte> Magic => "PICODATA SEALED\n"u8;

    /// <summary>For the replicasets that encrypt their own parts.</summary>
    public byte[] DataKey => dataKey;

    public static BackupSeal Draw() => new(RandomNumberGenerator.GetBytes(KeyBytes));

    public static string NameOf(RSA key) => Convert.ToHexStringLower(SHA256.HashData(key.ExportSubjectPublicKeyInfo()));

    /// <summary>For the manifest.</summary>
    public BackupEncryption For(IEnumerable<RSA> recipients) =>
        new(Cipher, [.. recipients.Select(key => new SealedKey(NameOf(key), Convert.ToBase64String(key.Encrypt(dataKey, RSAEncryptionPadding.OaepSHA256))))]);

    public AesGcm OpenFile(string name) => new(HKDF.DeriveKey(HashAlgorithmName.SHA256, dataKey, KeyBytes, info: Encoding.UTF8.GetBytes(name)), TagBytes);

    public static void Encrypt(AesGcm cipher, long chunk, bool isLast, ReadOnlySpan<byte> plain, Span<byte> target)
    {
        Span<byte> nonce = stackalloc byte[NonceBytes];
        WriteNonce(nonce, chunk, isLast);
        cipher.Encrypt(nonce, plain, target[..plain.Length], target.Slice(plain.Length, TagBytes));
    }

    /// <summary>Throws <see cref="CryptographicException"/> for a chunk that was not written here.</summary>
    public static void Decrypt(AesGcm cipher, long chunk, bool isLast, ReadOnlySpan<byte> source, Span<byte> plain)
    {
        Span<byte> nonce = stackalloc byte[NonceBytes];
        WriteNonce(nonce, chunk, isLast);
        cipher.Decrypt(nonce, source[..^TagBytes], source[^TagBytes..], plain);
    }

    private static void WriteNonce(Span<byte> nonce, long chunk, bool isLast)
    {
        nonce.Clear();
        BinaryPrimitives.WriteInt64BigEndian(nonce[3..], chunk);
        nonce[^1] = isLast ? (byte)1 : (byte)0;
    }
}
