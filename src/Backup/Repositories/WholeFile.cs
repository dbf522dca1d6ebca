using System.Security.Cryptography;
using Picodata.Core;

namespace Picodata.Backup;

/// <summary>Writes or replaces a file in a directory or an object storage, so that a reader finds the old or the whole new one.</summary>
internal static class WholeFile
{
    /// <summary>If <paramref name="fill"/> throws, the old file stays.</summary>
    public static void Write(IFileSystem files, string path, Action<IFile> fill)
    {
        if (BackupPath.IsInBucket(path))
        {
            using IFile upload = files.Create(path);
            fill(upload);
            upload.Sync();
            return;
        }

        CreateDirectory(files, BackupPath.Parent(path));
        using PendingFile pending = files.CreatePending(path);
        fill(pending.Content);
        pending.Commit();
    }

    /// <summary>Copies a file, and reads the copy back. <see cref="InvalidDataException"/> if the source has another checksum.</summary>
    /// <param name="sha256">The checksum that the source must have; null if there is none.</param>
    public static void Copy(IFile source, string? sha256, IFileSystem files, string path, CancellationToken cancel)
    {
        using var hash = IncrementalHash.CreateHash(HashAlgorithmName.SHA256);
        Write(files, path, target =>
        {
            if (source.Length > 0)
            {
                target.Reserve(0, source.Length);
            }

            BackedBytes.Read(
                source,
                (bytes, end) =>
                {
                    hash.AppendData(bytes.Span);
                    target.Write(end - bytes.Length, bytes.Span);
                },
                cancel);
            if (sha256 is not null && sha256 != Convert.ToHexStringLower(hash.GetCurrentHash()))
            {
                throw new InvalidDataException($"{Path.GetFileName(path)}: it is damaged, and no copy or parity repairs it");
            }
        });
        if (BackupCheck.Sum(files, path, static _ => { }, cancel).Sha256 != Convert.ToHexStringLower(hash.GetCurrentHash()))
        {
            throw new IOException($"{path} does not hold what was written to it");
        }
    }

    private static void CreateDirectory(IFileSystem files, string path)
    {
        if (BackupPath.Parent(path) is { Length: > 0 } parent && !files.DirectoryExists(path))
        {
            CreateDirectory(files, StackGuard.Checked(parent));
            files.CreateDirectory(path);
            files.SyncDirectory(parent);
        }
    }
}
