namespace Picodata.Core;

/// <summary>
/// A new file that gets its name only when it is complete (<see cref="IFileSystem.CreatePending"/>). The usual order is: write,
/// <see cref="IFile.Sync"/>, <see cref="Publish"/>, <see cref="SyncName"/>.
///
/// F5 Until <see cref="Publish"/> the final name is untouched. Publish replaces a file with that name atomically, as a rename does (F3).
/// F6 Disposing of an unpublished file removes it. A crash may leave it under its working name, where the next attempt removes it.
/// </summary>
public abstract class PendingFile : IDisposable
{
    /// <summary>The content. It belongs to this object.</summary>
    public abstract IFile Content { get; }

    /// <summary>The identity that the file keeps when it is published.</summary>
    public abstract FileIdentity Identity { get; }

    /// <summary>Writes a small file completely and durably.</summary>
    public static void WriteAll(IFileSystem files, string path, ReadOnlySpan<byte> bytes)
    {
        using PendingFile pending = files.CreatePending(path);
        pending.Content.Write(0, bytes);
        pending.Commit();
    }

    /// <summary>Gives the file its name. Nothing can be written afterwards.</summary>
    public abstract void Publish();

    /// <summary>Makes the name durable (F2).</summary>
    public abstract void SyncName();

    /// <summary>Syncs the content, publishes the file and syncs its name.</summary>
    public void Commit()
    {
        Content.Sync();
        Publish();
        SyncName();
    }

    public void Dispose()
    {
        Close();
        GC.SuppressFinalize(this);
    }

    protected abstract void Close();
}
