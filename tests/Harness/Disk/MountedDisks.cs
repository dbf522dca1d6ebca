using System.Collections.Concurrent;
using Picodata.Core;

namespace Picodata.Harness.Disk;

/// <summary>
/// Several modelled disks as one file system: each top directory (<c>/i1</c>, <c>/backups</c>, ...) stands on a disk of its own, as on machines and shares. So a process can be killed without the others: its view keeps
/// the disk that it had, and whoever comes later gets another one.
/// </summary>
public sealed class MountedDisks : IFileSystem
{
    private readonly ConcurrentDictionary<string, ModelledDisk> disks;
    private readonly TimeProvider time;
    private readonly string? pinned;
    private readonly ModelledDisk? kept;

    public MountedDisks(TimeProvider time)
        : this(new ConcurrentDictionary<string, ModelledDisk>(StringComparer.Ordinal), time, null, null)
    {
    }

    private MountedDisks(ConcurrentDictionary<string, ModelledDisk> disks, TimeProvider time, string? pinned, ModelledDisk? kept) =>
        (this.disks, this.time, this.pinned, this.kept) = (disks, time, pinned, kept);

    /// <summary>The disk of a top directory, as it is now.</summary>
    public ModelledDisk this[string path]
    {
        get => disks.GetOrAdd(Top(path), _ => new ModelledDisk(0, time));
        set => disks[Top(path)] = value;
    }

    /// <summary>What a process sees that runs in a directory: there the disk of this moment, for ever.</summary>
    public MountedDisks SeenFrom(string path) => new(disks, time, Top(path), this[path]);

    public IFile OpenRead(string path) => Of(path).OpenRead(path);

    public IFile OpenReadWrite(string path) => Of(path).OpenReadWrite(path);

    public IFile Create(string path) => Of(path).Create(path);

    public bool FileExists(string path) => Of(path).FileExists(path);

    public bool DirectoryExists(string path) => Of(path).DirectoryExists(path);

    public void CreateDirectory(string path) => Of(path).CreateDirectory(path);

    public void Rename(string from, string to) => Of(from).Rename(from, to);

    public void Delete(string path) => Of(path).Delete(path);

    public void DeleteDirectory(string path) => Of(path).DeleteDirectory(path);

    public void SyncDirectory(string path) => Of(path).SyncDirectory(path);

    public IReadOnlyList<FileEntry> List(string path) => Of(path).List(path);

    public IDisposable LockDirectory(string path) => Of(path).LockDirectory(path);

    public long AvailableBytes(string path) => Of(path).AvailableBytes(path);

    public long TotalBytes(string path) => Of(path).TotalBytes(path);

    public FileIdentity Identify(string path) => Of(path).Identify(path);

    private static string Top(string path) => path.Split('/', 3)[1];

    private ModelledDisk Of(string path) => kept is not null && Top(path) == pinned ? kept : this[path];
}
