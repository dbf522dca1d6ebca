namespace Picodata.Core;

/// <summary>A file system that passes each call on to another one.</summary>
public abstract class ForwardingFiles : IFileSystem
{
    public virtual IFile OpenRead(string path) => Of(path).OpenRead(path);

    public IFile OpenReadWrite(string path) => Of(path).OpenReadWrite(path);

    public virtual IFile Create(string path) => Of(path).Create(path);

    public PendingFile CreatePending(string path, string? workingPath = null) => Of(path).CreatePending(path, workingPath);

    public bool IsOpen(string path) => Of(path).IsOpen(path);

    public void DropCache(string path) => Of(path).DropCache(path);

    public virtual bool FileExists(string path) => Of(path).FileExists(path);

    public virtual bool DirectoryExists(string path) => Of(path).DirectoryExists(path);

    public void CreateDirectory(string path) => Of(path).CreateDirectory(path);

    public void Rename(string from, string to) => Of(from).Rename(from, to);

    public void Delete(string path) => Of(path).Delete(path);

    public void DeleteDirectory(string path) => Of(path).DeleteDirectory(path);

    public void SyncDirectory(string path) => Of(path).SyncDirectory(path);

    public virtual IReadOnlyList<FileEntry> List(string path) => Of(path).List(path);

    public IDisposable LockDirectory(string path) => Of(path).LockDirectory(path);

    public long AvailableBytes(string path) => Of(path).AvailableBytes(path);

    public long TotalBytes(string path) => Of(path).TotalBytes(path);

    public FileIdentity Identify(string path) => Of(path).Identify(path);

    /// <summary>The file system that has a path.</summary>
    protected abstract IFileSystem Of(string path);
}
