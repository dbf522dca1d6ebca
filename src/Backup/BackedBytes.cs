using Picodata.Core;

namespace Picodata.Backup;

/// <summary>Single files of a backup, as they were before they were encrypted.</summary>
public static class BackedBytes
{
    /// <summary>Copies one to a stream, when its bytes are those of the manifest. Throws <see cref="BackupException"/> when there is none of the name, or it is damaged.</summary>
    public static void Copy(IFileSystem files, string backup, string name, BackupKeys keys, Stream target, CancellationToken cancel)
    {
        BackupManifest manifest = BackupManifest.Read(files, backup, keys);
        BackedFile entry = manifest.Files.FirstOrDefault(file => file.Name == name)
            ?? throw new BackupException($"{backup} has no file {name}; its files are: {string.Join(", ", manifest.Files.Select(file => file.Name))}");
        string path = Path.Combine(backup, name);
        if (BackupCheck.Sum(files, path, static _ => { }, cancel) != (entry.Length, entry.Sha256))
            throw new BackupException($"{path} is damaged: run `picodata backup verify` for details");
        using IFile file = new UnsealedFiles(files, keys).OpenRead(path);
        Read(file, (bytes, _) => target.Write(bytes.Span), cancel);
    }

    /// <summary>Gives all bytes of a file, piece by piece, each with the offset behind it. Returns the length.</summary>
    internal static long Read(IFile file, Action<ReadOnlyMemory<byte>, long> take, CancellationToken cancel)
    {
        byte[] buffer = new byte[1 << 20];
        long offset = 0;
        for (int read; (read = file.Read(offset, buffer)) > 0;)
        {
            cancel.ThrowIfCancellationRequested();
            take(buffer.AsMemory(0, read), offset += read);
        }
        return offset;
    }
}
