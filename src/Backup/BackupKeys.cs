using System.Security.Cryptography;
using Picodata.Core;

namespace Picodata.Backup;

/// <summary>Keys of somebody who reads backups (docs/reference/backup-format.md). Used by one thread at a time.</summary>
public sealed class BackupKeys
{
    private const int LeastKeyBits = 2048;

    /// <summary>None: what is signed is read as well as what is not.</summary>
    public static BackupKeys None { get; } = new();

    /// <summary>When there are any, a manifest that none of them has signed is refused.</summary>
    public IReadOnlyList<ECDsa> Signers { get; init; } = [];

    /// <summary>Private keys; any of them may open an encrypted backup.</summary>
    public IReadOnlyList<RSA> Readers { get; init; } = [];

    /// <summary>Reads a key for signatures, private or public, from PEM text.</summary>
    /// <param name="name">Of its file, for messages.</param>
    public static ECDsa ReadSigner(string pem, string name) => Read(ECDsa.Create(), pem, name, "an ECDSA key, such as one made by `picodata backup keys` or `openssl ecparam -name prime256v1 -genkey -noout`");

    /// <summary>Reads a private key that opens backups, from PEM text.</summary>
    /// <param name="name">Of its file, for messages.</param>
    public static RSA ReadReader(string pem, string name) => Read(RSA.Create(), pem, name, "the private RSA key that matches the public key used to encrypt the backup");

    /// <summary>Reads the public keys that backups are encrypted for, one or several in one PEM text.</summary>
    /// <param name="name">Of its file, for messages.</param>
    public static IReadOnlyList<RSA> ReadRecipients(string pem, string name)
    {
        var found = new List<RSA>();
        for (int at = 0; PemEncoding.TryFind(pem.AsSpan(at), out PemFields part); at += part.Location.End.Value)
        {
            if (pem.AsSpan(at)[part.Label].Contains("PRIVATE", StringComparison.Ordinal))
                throw new BackupException($"{name} holds a private key: give only the public key, so that the instance cannot decrypt its own backups");
            RSA key = Read(RSA.Create(), pem.AsSpan(at)[part.Location].ToString(), name, "a public RSA key, such as one made by `picodata backup keys`");
            found.Add(key.KeySize >= LeastKeyBits ? key : throw new BackupException($"{name} holds a key of {key.KeySize} bits, which is too weak: at least {LeastKeyBits} bits are required"));
        }
        return found.Count > 0 ? found : throw new BackupException($"{name} holds no public key");
    }

    /// <summary>The data key of an encrypted backup; null when none of these keys opens it.</summary>
    internal BackupSeal? Open(BackupManifest manifest) => Open(manifest.Encryption);

    /// <inheritdoc cref="Open(BackupManifest)"/>
    internal BackupSeal? Open(BackupEncryption? encryption)
    {
        foreach (RSA reader in Readers)
        {
            string name = BackupSeal.NameOf(reader);
            if (encryption?.Keys.FirstOrDefault(key => key.Recipient == name) is not { } found)
                continue;
            try
            {
                byte[] key = reader.Decrypt(Convert.FromBase64String(found.Key), RSAEncryptionPadding.OaepSHA256);
                return key.Length == BackupSeal.KeyBytes && encryption.Cipher == BackupSeal.Cipher ? new BackupSeal(key) : null;
            }
            catch (Exception damaged) when (damaged is CryptographicException or FormatException)
            {
                return null;
            }
        }
        return null;
    }

    /// <summary>Why the backup cannot be read, or null.</summary>
    internal string? Refusal(BackupManifest manifest) => manifest.Encryption is not { } encryption || Open(manifest) is not null ? null
        : $"{manifest.Name} is encrypted, and {(Readers.Count == 0 ? "the private key is needed" : "the given key does not open it")}: use the key whose public key has the SHA-256 {string.Join(" or ", encryption.Keys.Select(key => key.Recipient))}";

    /// <summary>Throws <see cref="InvalidDataException"/> when a signature is asked for, and these bytes have none that counts.</summary>
    internal void Require(IFileSystem files, string directory, ReadOnlySpan<byte> manifest)
    {
        if (Signers.Count == 0)
            return;
        string path = Path.Combine(directory, BackupManifest.SignatureName);
        if (!files.FileExists(path))
            throw new InvalidDataException($"{BackupManifest.FileName}: it is not signed, but a signature is required");
        byte[] signature = BackupManifest.ReadWhole(files, path);
        foreach (ECDsa signer in Signers)
        {
            if (signer.VerifyData(manifest, signature, HashAlgorithmName.SHA256, DSASignatureFormat.Rfc3279DerSequence))
                return;
        }
        throw new InvalidDataException($"{BackupManifest.FileName}: {BackupManifest.SignatureName} is not a valid signature by the required key: the manifest was edited, or signed with another key");
    }

    private static T Read<T>(T key, string pem, string name, string wanted)
        where T : AsymmetricAlgorithm
    {
        try
        {
            key.ImportFromPem(pem);
            return key;
        }
        catch (Exception unfit) when (unfit is ArgumentException or CryptographicException)
        {
            key.Dispose();
            throw new BackupException($"{name} holds no usable key: it must be {wanted}, without a passphrase ({unfit.Message})");
        }
    }
}
