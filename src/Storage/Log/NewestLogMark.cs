using System.Globalization;
using Microsoft.Extensions.Logging;
using Picodata.Core;

namespace Picodata.Storage.Log;

/// <summary>
/// A file whose name tells which log is the newest: <c>0-newest.xlog.00000000000000000513</c>. Without it a directory whose newest logs were deleted, or not copied, would look like one of an earlier moment.
///
/// M1 It is made when the log has its name, and never needed: nothing is wrong without it.
/// M2 One that a later one follows stays for <c>copy_grace</c>, as logs do, so that a copier finds what it has listed.
/// M3 It sorts before all snapshots and logs: whoever copies in the order of names has it first.
/// M4 Whoever takes logs out of the directory, under whatever name, removes the marks before.
/// </summary>
internal static class NewestLogMark
{
    private const string Prefix = "0-newest.xlog.";

    public static string Of(long signature) => Prefix + signature.ToString("D20", CultureInfo.InvariantCulture);

    public static bool TryParse(string name, out long signature)
    {
        signature = 0;
        return name.StartsWith(Prefix, StringComparison.Ordinal) && long.TryParse(name.AsSpan(Prefix.Length), NumberStyles.None, CultureInfo.InvariantCulture, out signature);
    }

    /// <summary>A log has its name, durably.</summary>
    public static void Set(StorageEnvironment environment, string directory, long signature)
    {
        string path = Path.Combine(directory, Of(signature));
        try
        {
            if (environment.Files.FileExists(path))
            {
                return;
            }

            using IFile mark = environment.Files.Create(path);
            mark.Write(0, "the log with this number was the newest one; a directory without it, or a later one, has lost logs\n"u8);
        }
        catch (IOException unwritable)
        {
            environment.Log.LogDebug("{Path} could not be created: {Reason}", path, unwritable.Message); // M1
        }
    }

    /// <summary>M4. Removes the marks of logs behind a signature.</summary>
    public static void Remove(IFileSystem files, string directory, long above = -1)
    {
        string[] marks = [.. files.List(directory).Select(entry => entry.Name).Where(name => TryParse(name, out long signature) && signature > above)];
        foreach (string mark in marks)
        {
            files.Delete(Path.Combine(directory, mark));
        }

        if (marks.Length > 0)
        {
            files.SyncDirectory(directory);
        }
    }
}
