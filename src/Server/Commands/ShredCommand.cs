using System.CommandLine;
using Picodata.Core;

namespace Picodata.Server;

/// <summary><c>picodata shred PATH</c>: overwrites and removes what an instance leaves to the operator, such as before-restore.</summary>
internal static class ShredCommand
{
    public static Command Create()
    {
        var target = new Argument<string>("PATH") { Description = "A file, or a directory with all that is in it" };
        var command = new Command("shred", "Overwrite and remove files that held rows, such as before-restore") { Arguments = { target } };
        AuditOption.AddTo(command);
        command.SetAction((parsed, _) =>
        {
            string path = Path.TrimEndingDirectorySeparator(Path.GetFullPath(parsed.GetValue(target)!));
            return AuditOption.RunAsync(parsed, "shred", [("path", path)], () => Task.FromResult(Run(path)));
        });
        return command;
    }

    private static int Run(string path)
    {
        FileStatus status = FileStatus.Of(path) ?? throw new ConfigException($"{path} does not exist");
        List<string> files = [], directories = [];
        Collect(path, [], directories);
        string root = status.IsDirectory ? path : Path.GetDirectoryName(path)!;
        RequireUnused(IsLiveName(path) ? [Path.GetDirectoryName(path)!, .. directories] : directories);

        // Listed after the locks were tried, which removes their files.
        Collect(path, files, []);
        return Shred(root, files, directories);
    }

    private static int Shred(string root, List<string> files, List<string> directories)
    {
        int failed = 0;
        var queue = new ShredQueue(root, Tell, TimeProvider.System);
        foreach (string file in files.Where(file => Path.GetDirectoryName(file) != root || ShredName.Parse(Path.GetFileName(file)) is null))
        {
            if (!queue.TryTake(file))
            {
                throw new ConfigException($"{file} is on another file system than {root}: shred its directory first, then run this again");
            }
        }

        IReadOnlyList<string> waiting = queue.Run();
        if (waiting.Count > 0)
        {
            throw new ConfigException($"{string.Join('\n', waiting)}\nthese files wait in {root} as {ShredName.Prefix}*: shred them later");
        }

        directories.ForEach(new RealFileSystem().DeleteDirectory);
        return failed == 0 ? 0 : 1;

        void Tell(AuditEvent what)
        {
            Shredder.Listener?.Invoke(what);
            failed += what.Title == "shredding_failed" ? 1 : 0;
            if (what.Title == "shredding_finished")
            {
                Console.Out.WriteLine(what.Message);
            }
        }
    }

    /// <summary>Does not follow symbolic links. A directory comes after its content.</summary>
    private static void Collect(string path, List<string> files, List<string> directories)
    {
        if (FileStatus.Of(path) is not { IsDirectory: true })
        {
            files.Add(path);
            return;
        }

        Array.ForEach(Directory.GetFileSystemEntries(path), inner => Collect(inner, files, directories));
        directories.Add(path);
    }

    /// <summary>True for what a running instance needs in its directory.</summary>
    private static bool IsLiveName(string path) =>
        Path.GetExtension(path) is ".snap" or ".xlog" || InstanceFiles.Identity.Contains(Path.GetFileName(path));

    private static void RequireUnused(IEnumerable<string> directories)
    {
        foreach (string directory in directories)
        {
            try
            {
                new RealFileSystem().LockDirectory(directory).Dispose();
            }
            catch (DirectoryLockedException)
            {
                throw new ConfigException($"an instance is running in {directory}: stop it first; nothing was removed");
            }
        }
    }
}
