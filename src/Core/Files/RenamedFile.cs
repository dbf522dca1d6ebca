namespace Picodata.Core;

/// <summary>A pending file for file systems without unnamed files. It is written under a working name and then renamed.</summary>
public sealed class RenamedFile : PendingFile
{
    /// <summary>The usual ending of a working name. Tarantool uses the same.</summary>
    public const string Ending = ".inprogress";

    private readonly IFileSystem files;
    private readonly string path, workingPath;
    private bool isClosed;

    public RenamedFile(IFileSystem files, string path, string workingPath)
    {
        (this.files, this.path, this.workingPath) = (files, path, workingPath);
        if (files.FileExists(workingPath))
        {
            files.Delete(workingPath);
        }

        Content = files.Create(workingPath);
    }

    public override IFile Content { get; }

    public override FileIdentity Identity => files.Identify(workingPath);

    public override void Publish()
    {
        Content.Dispose();
        files.Rename(workingPath, path);
        isClosed = true;
    }

    public override void SyncName() => files.SyncDirectory(Path.GetDirectoryName(path)!);

    protected override void Close()
    {
        if (isClosed)
        {
            return;
        }

        isClosed = true;
        Content.Dispose();
        try
        {
            files.Delete(workingPath);
        }
        catch (IOException)
        {
            // The caller reports the failure that brought it here. The next attempt or the next start removes the file (F6).
        }
    }
}
