using Picodata.Core;
using Picodata.Storage.Files;

namespace Picodata.Backup;

/// <summary>
/// An instance's directory in which something else takes the place of its data, and they are kept.
///
/// P1 The directory is locked from before the backup is read until all is in its place: no instance runs there, and none can start.
/// P2 What comes is made in <see cref="Working"/>. What was there goes to <see cref="Kept"/> only when that is whole and synced, and stays there until somebody removes it.
/// P3 A file (<c>restore.step1</c>, ...) tells from the first file that is moved to the last how far it has come. Who finds one goes on from there, a start too: so nobody ever sees a mixture, or nothing.
/// P4 Undoing is the same with what is kept: the two change places. So it can be undone, too.
/// Files keep their inodes: an instance knows its identity again (<c>InstanceIdentity</c>).
/// </summary>
public sealed class RestorePlace : IDisposable
{
    /// <summary>What was there before the last restore.</summary>
    public const string Kept = "before-restore";

    /// <summary>What is being restored.</summary>
    public const string Working = "restore.part";

    private const string BringBack = "restore.step1", PutAway = "restore.step2", PutIn = "restore.step3";

    private readonly IFileSystem files;
    private readonly string directory;
    private readonly Steps steps;
    private readonly IDisposable held;

    private RestorePlace(IFileSystem files, string directory, IReadOnlyList<string> identity)
    {
        this.files = files;
        this.directory = directory;
        steps = new Steps(files, directory, identity);
        held = files.LockDirectory(directory);
    }

    /// <summary>Where to restore to.</summary>
    public string Path => Of(Working);

    /// <summary>LSN of the newest shared row in a directory's logs; null when they do not tell.</summary>
    public static long? LastLsn(IFileSystem files, string directory)
    {
        string? newest = !files.DirectoryExists(directory) ? null
            : files.List(directory).LastOrDefault(entry => LogFileName.TryParse(entry.Name, out LogFileKind kind, out _, out _) && kind == LogFileKind.Xlog).Name;
        if (newest is null)
            return null;
        try
        {
            using LogFileReader log = LogFileReader.Open(files, System.IO.Path.Combine(directory, newest), ArchiveCursor.Options);
            log.SkipToTail();
            while (log.TryReadTransaction(out _))
            {
                // its end is what is asked for
            }
            return log.Reached.With(0, 0).Signature;
        }
        catch (CorruptionException)
        {
            return null;
        }
    }

    /// <summary>Takes the directory; makes it where there is none. Refuses one with data unless they may go.</summary>
    /// <param name="source">What will be restored, or null: it must not be the directory itself.</param>
    /// <param name="identity">Files and directories that belong to an instance's data, beside snapshots and logs.</param>
    public static RestorePlace Open(IFileSystem files, string directory, string? source, bool replaces, IReadOnlyList<string> identity)
    {
        if (source is not null && files.DirectoryExists(directory) && files.DirectoryExists(source) && files.Identify(directory) == files.Identify(source))
            throw new BackupException($"{source} is the instance's directory itself: specify the directory of a backup");
        files.CreateDirectory(directory);
        var place = new RestorePlace(files, directory, identity);
        try
        {
            place.steps.Finish();
            string? found = place.steps.Data(directory).FirstOrDefault();
            if (found is not null && !replaces)
                throw new BackupException($"{directory} already holds an instance's data ({found}): restore into an empty directory, or add --replace, which moves the old files to {Kept}; --undo brings them back");
            if (found is not null && files.DirectoryExists(place.Of(Kept)))
                throw new BackupException($"{place.Of(Kept)} holds the files from before the last restore: remove it if you no longer need them, or bring them back with --undo");
            files.CreateDirectory(place.Path);
            return place;
        }
        catch
        {
            place.Dispose();
            throw;
        }
    }

    /// <summary>Brings back what was there before the last restore; what is there now is kept in its place.</summary>
    public static void Undo(IFileSystem files, string directory, IReadOnlyList<string> identity)
    {
        if (!files.DirectoryExists(directory) || !files.DirectoryExists(System.IO.Path.Combine(directory, Kept)))
            throw new BackupException($"{directory} has no {Kept}: there is nothing to undo");
        using var place = new RestorePlace(files, directory, identity);
        bool wasInterrupted = new[] { BringBack, PutAway, PutIn }.Any(place.IsOfUndo);
        place.steps.Finish();
        if (wasInterrupted)
            return;
        files.CreateDirectory(place.Path);
        place.Begin(BringBack);
    }

    /// <summary>Goes on where a process ended that was exchanging data; removes what one has left that had not come so far. For a start: the directory must be locked.</summary>
    public static void FinishInterrupted(IFileSystem files, string directory, IReadOnlyList<string> identity) => new Steps(files, directory, identity).Finish();

    /// <summary>All that was to come is in <see cref="Path"/>, and synced: it takes the place of what is there.</summary>
    public void Complete() => Begin(PutAway);

    /// <summary>Without <see cref="Complete"/> nothing has happened.</summary>
    public void Dispose()
    {
        using (held)
        {
            if (!new[] { BringBack, PutAway, PutIn }.Any(step => files.FileExists(Of(step))))
                FileTree.Remove(files, Path);
        }
    }

    private string Of(string name) => System.IO.Path.Combine(directory, name);

    /// <summary>The later steps are those of a restore too. Their file is renamed from step to step, and is empty for a restore.</summary>
    private bool IsOfUndo(string step) =>
        files.FileExists(Of(step)) && (step == BringBack || BackupManifest.ReadWhole(files, Of(step)).Length > 0);

    private void Begin(string step)
    {
        files.SyncDirectory(Path);
        using (IFile mark = files.Create(Of(step)))
        {
            mark.Write(0, step == BringBack ? "undo\n"u8 : []);
            mark.Sync();
        }
        files.SyncDirectory(directory);
        steps.Finish();
    }

    /// <summary>P3.</summary>
    private sealed class Steps(IFileSystem files, string directory, IReadOnlyList<string> identity)
    {
        public void Finish()
        {
            string working = Of(Working), kept = Of(Kept);
            if (files.FileExists(Of(BringBack)))
            {
                Move(kept, working);
                Next(BringBack, PutAway);
            }
            if (files.FileExists(Of(PutAway)))
            {
                if (!files.DirectoryExists(kept))
                    files.CreateDirectory(kept);
                Move(directory, kept);
                Next(PutAway, PutIn);
            }
            if (files.FileExists(Of(PutIn)))
            {
                Move(working, directory);
                if (Data(kept).FirstOrDefault() is null)
                    FileTree.Remove(files, kept);
                files.Delete(Of(PutIn));
                files.SyncDirectory(directory);
            }
            FileTree.Remove(files, working);
        }

        /// <summary>Names of what belongs to an instance's data, in whatever state.</summary>
        public IEnumerable<string> Data(string place)
        {
            if (!files.DirectoryExists(place))
                return [];
            return files.List(place).Where(entry => identity.Contains(entry.Name) || (!entry.IsDirectory && IsData(entry.Name))).Select(entry => entry.Name);
        }

        /// <summary>Also files that wait to be removed or to get their names: <c>*.snap.superseded</c>, ...</summary>
        private static bool IsData(string name) =>
            LogFileName.TryParse(name, out _, out _, out _) || name.Contains(".snap.", StringComparison.Ordinal) || name.Contains(".xlog.", StringComparison.Ordinal);

        private void Move(string from, string to)
        {
            foreach (string name in Data(from).ToArray())
                files.Rename(System.IO.Path.Combine(from, name), System.IO.Path.Combine(to, name));
            files.SyncDirectory(to);
            files.SyncDirectory(from);
        }

        private void Next(string step, string next)
        {
            files.Rename(Of(step), Of(next));
            files.SyncDirectory(directory);
        }

        private string Of(string name) => System.IO.Path.Combine(directory, name);
    }
}
