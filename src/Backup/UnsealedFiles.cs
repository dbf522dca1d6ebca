using System.Security.Cryptography;
using Picodata.Core;

namespace Picodata.Backup;

/// <summary>
/// A file system in which encrypted files of backups and archives read as what is in them, as far as the keys open them; all others are as they are. For reading only. For all threads.
/// </summary>
internal sealed class UnsealedFiles(IFileSystem inner, BackupKeys keys) : IFileSystem
{
    private readonly Dictionary<string, BackupSeal?> seals = [];

    /// <summary>Logs of archives that are not signed do not count.</summary>
    public bool AsksForSignatures => keys.Signers.Count > 0;

    public IFile OpenRead(string path)
    {
        IFile file = inner.OpenRead(path);
        try
        {
            Span<byte> start = stackalloc byte[BackupSeal.Magic.Length];
            if (file.Read(0, start) != start.Length || !start.SequenceEqual(BackupSeal.Magic))
                return SealedLog.Over(file, keys);
            BackupSeal seal = SealOf(BackupPath.Parent(path)) ?? throw new CorruptionException("SEALED", path, 0, "a file that can be read", "an encrypted file", "give the private key that opens it");
            return UnsealedFile.Open(file, seal.OpenFile(Path.GetFileName(path)));
        }
        catch
        {
            file.Dispose();
            throw;
        }
    }

    public IFile OpenReadWrite(string path) => throw new NotSupportedException();

    public IFile Create(string path) => throw new NotSupportedException();

    public bool FileExists(string path) => inner.FileExists(path);

    public bool DirectoryExists(string path) => inner.DirectoryExists(path);

    public void CreateDirectory(string path) => throw new NotSupportedException();

    public void Rename(string from, string to) => throw new NotSupportedException();

    public void Delete(string path) => throw new NotSupportedException();

    public void DeleteDirectory(string path) => throw new NotSupportedException();

    public void SyncDirectory(string path) => throw new NotSupportedException();

    public IReadOnlyList<FileEntry> List(string path) => inner.List(path);

    public IDisposable LockDirectory(string path) => throw new NotSupportedException();

    public long AvailableBytes(string path) => inner.AvailableBytes(path);

    public long TotalBytes(string path) => inner.TotalBytes(path);

    public FileIdentity Identify(string path) => inner.Identify(path);

    private BackupSeal? SealOf(string directory)
    {
        lock (seals)
        {
            if (!seals.TryGetValue(directory, out BackupSeal? seal))
                seals[directory] = seal = inner.FileExists(Path.Combine(directory, BackupManifest.FileName)) ? keys.Open(BackupManifest.Read(inner, directory)) : null;
            return seal;
        }
    }

    /// <summary>Decrypts one chunk at a time, and keeps it.</summary>
    private sealed class UnsealedFile(IFile file, AesGcm cipher) : PiecedFile
    {
        private const int Whole = BackupSeal.ChunkBytes + BackupSeal.TagBytes;

        private readonly byte[] source = new byte[Whole], plain = new byte[BackupSeal.ChunkBytes];
        private long open = -1;
        private int length;

        /// <summary>The last chunk comes first: it alone proves where the file ends.</summary>
        public static UnsealedFile Open(IFile file, AesGcm cipher)
        {
            var opened = new UnsealedFile(file, cipher);
            opened.Decrypt(opened.Chunks - 1);
            return opened;
        }

        public override string Path => file.Path;

        public override long Length => Math.Max(0, file.Length - BackupSeal.Magic.Length - (Chunks * BackupSeal.TagBytes));

        private long Chunks => Math.Max(1, (file.Length - BackupSeal.Magic.Length + Whole - 1) / Whole);

        public override void Dispose()
        {
            cipher.Dispose();
            file.Dispose();
        }

        protected override ReadOnlySpan<byte> PieceFrom(long offset, int wanted)
        {
            Decrypt(offset / BackupSeal.ChunkBytes);
            return plain.AsSpan(0, length)[(int)(offset % BackupSeal.ChunkBytes)..];
        }

        private void Decrypt(long chunk)
        {
            if (open == chunk)
                return;
            long start = BackupSeal.Magic.Length + (chunk * Whole);
            int found = file.Read(start, source);
            try
            {
                length = Math.Max(0, found - BackupSeal.TagBytes);
                open = -1;
                BackupSeal.Decrypt(cipher, chunk, chunk == Chunks - 1, source.AsSpan(0, Math.Max(found, BackupSeal.TagBytes)), plain.AsSpan(0, length));
                open = chunk;
            }
            catch (CryptographicException)
            {
                throw new CorruptionException("SEAL_BROKEN", Path, start, $"an intact encrypted chunk {chunk}", "data that cannot be decrypted", "use another copy of the backup");
            }
        }
    }
}
