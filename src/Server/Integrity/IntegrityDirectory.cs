using System.Security.Cryptography;
using System.Text;
using Picodata.Backup;
using Picodata.Core;

namespace Picodata.Server;

/// <summary>The directory with the signed list of files and its keys. An instance only reads the list and the public key.</summary>
internal sealed class IntegrityDirectory(string directory)
{
    private const UnixFileMode Secret = UnixFileMode.UserRead | UnixFileMode.UserWrite;
    private const UnixFileMode Readable = Secret | UnixFileMode.GroupRead | UnixFileMode.OtherRead;
    private const UnixFileMode Searchable = Readable | UnixFileMode.UserExecute | UnixFileMode.GroupExecute | UnixFileMode.OtherExecute;

    public string ListPath => Path.Combine(directory, "integrity.list");

    public string PublicKeyPath => Path.Combine(directory, "integrity.pub");

    public string PrivateKeyPath => Path.Combine(directory, "integrity.key");

    /// <summary>The key in a PEM file, as <see cref="SignedList.Verify"/> takes it. Throws <see cref="InvalidDataException"/>.</summary>
    public static string ReadPublicKey(string path)
    {
        try
        {
            using var key = ECDsa.Create();
            key.ImportFromPem(File.ReadAllText(path));
            return PublicPart(key);
        }
        catch (Exception malformed) when (malformed is ArgumentException or CryptographicException)
        {
            throw new InvalidDataException($"{path} holds no ECDSA key");
        }
    }

    public static string PublicPart(ECDsa key) => Convert.ToBase64String(key.ExportSubjectPublicKeyInfo());

    /// <summary>The first 16 digits of the key's SHA-256, for the audit log.</summary>
    public static string Fingerprint(string publicKey) =>
        Convert.ToHexStringLower(SHA256.HashData(Convert.FromBase64String(publicKey)))[..16];

    /// <summary>The verified list. Throws <see cref="InvalidDataException"/> with the reason.</summary>
    public (SignedList List, byte[] Bytes, string PublicKey) Read()
    {
        try
        {
            (byte[] bytes, string key) = (File.ReadAllBytes(ListPath), ReadPublicKey(PublicKeyPath));
            return (SignedList.Verify(bytes, SignedList.Files, key), bytes, key);
        }
        catch (Exception unreadable) when (unreadable is IOException or UnauthorizedAccessException)
        {
            throw new InvalidDataException(unreadable.Message);
        }
    }

    /// <summary>Changes when the list or the public key is replaced, written or removed. Opens no file.</summary>
    public string Stamp() => string.Join(' ', new[] { ListPath, PublicKeyPath }.Select(path =>
        new FileInfo(path) is { Exists: true } file ? $"{file.Length}:{file.LastWriteTimeUtc.Ticks}" : "none"));

    /// <summary>Why this process could sign or plant a list of its own; null when it cannot.</summary>
    public string? Weakness()
    {
        const int Read = 4, Write = 2;
        for (string? path = PublicKeyPath; path is not null; path = Path.GetDirectoryName(path))
        {
            if (Posix.access(path, Write) == 0)
            {
                return $"the instance's user can write {path}";
            }
        }

        return Posix.access(PrivateKeyPath, Read) == 0 ? $"the instance's user can read {PrivateKeyPath}" : null;
    }

    /// <param name="given">The path of <c>--key</c>, or null.</param>
    public ECDsa ReadPrivateKey(string? given)
    {
        string path = given ?? PrivateKeyPath;
        try
        {
            return BackupKeys.ReadSigner(File.ReadAllText(path), path);
        }
        catch (Exception unreadable) when (unreadable is FileNotFoundException or DirectoryNotFoundException or UnauthorizedAccessException)
        {
            throw new ConfigException($"the private key cannot be read: {unreadable.Message} Run this as root, or give the key with --key");
        }
    }

    /// <summary>Creates the directory and whichever key is missing. An interrupted call can be repeated.</summary>
    public void Prepare(string? givenKey)
    {
        if (!Directory.Exists(directory))
        {
            Directory.CreateDirectory(directory);
            SetMode(directory, Searchable);
        }

        if (givenKey is null && !File.Exists(PrivateKeyPath) && !File.Exists(PublicKeyPath))
        {
            using var made = ECDsa.Create(ECCurve.NamedCurves.nistP256);
            Replace(PrivateKeyPath, Encoding.ASCII.GetBytes(made.ExportPkcs8PrivateKeyPem() + '\n'), Secret);
        }

        if (!File.Exists(PublicKeyPath))
        {
            using ECDsa key = ReadPrivateKey(givenKey);
            Replace(PublicKeyPath, Encoding.ASCII.GetBytes(key.ExportSubjectPublicKeyInfoPem() + '\n'), Readable);
        }
    }

    /// <summary>Signs the list, and replaces the old one atomically.</summary>
    public void Write(SignedList list, ECDsa key)
    {
        if (PublicPart(key) != ReadPublicKey(PublicKeyPath))
        {
            throw new ConfigException($"the private key does not belong to {PublicKeyPath}; the list was not changed");
        }

        Replace(ListPath, list.Sign(key), Readable);
    }

    /// <summary>The file has its mode before it has its name: a running instance reads it at once.</summary>
    private static void Replace(string path, byte[] content, UnixFileMode mode)
    {
        var disk = new RealFileSystem();
        using var pending = new RenamedFile(disk, path, $"{path}.{Environment.ProcessId}{RenamedFile.Ending}");
        SetMode(pending.Content.Path, mode);
        pending.Content.Write(0, content);
        pending.Commit();
    }

    private static void SetMode(string path, UnixFileMode mode)
    {
        if (!OperatingSystem.IsWindows())
        {
            File.SetUnixFileMode(path, mode);
        }
    }
}
