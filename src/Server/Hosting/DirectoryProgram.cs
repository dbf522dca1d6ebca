using Microsoft.Extensions.Logging;
using Picodata.Core;

namespace Picodata.Server;

/// <summary>
/// Keeps the program's version and hash in the instance's directory, and with <c>backup_include_program</c> the program itself
/// (docs/operate/directory-copies.md). The start does not wait for it, and a failure is only a warning.
///
/// D1 The archive, when it is there, is the program that <see cref="NoteName"/> names: it is removed before the note changes.
/// </summary>
internal sealed class DirectoryProgram(IFileSystem files, string directory, ILogger log)
{
    public const string NoteName = "program.txt";

    private static readonly TimeSpan LookInterval = TimeSpan.FromSeconds(1), RetryInterval = TimeSpan.FromMinutes(5);

    private bool isNoted;

    private string ArchivePath => Path.Combine(directory, ProgramFiles.Program);

    /// <param name="isWanted">The value of <c>backup_include_program</c>; null while it is not known.</param>
    public async Task FollowAsync(Func<bool?> isWanted, TimeProvider time, CancellationToken cancel)
    {
        for (bool? isKept = null; ;)
        {
            TimeSpan pause = time.UntilTick(LookInterval);
            try
            {
                Note();
                if (isWanted() is { } wanted && wanted != isKept)
                {
                    Keep(wanted, cancel);
                    isKept = wanted;
                }
            }
            catch (Exception failed) when (failed is IOException or UnauthorizedAccessException)
            {
                log.LogWarning("the program could not be recorded in {Directory}: {Reason}", directory, failed.Message);
                pause = RetryInterval;
            }

            await Task.Delay(pause, time, cancel);
        }
    }

    private void Note()
    {
        if (isNoted)
        {
            return;
        }

        string path = Path.Combine(directory, NoteName), note = $"version: {ProgramVersion.Text}\nsha256: {ProgramFiles.Sha256}\n";
        if (!File.Exists(path) || File.ReadAllText(path) != note)
        {
            RemoveArchive();
            PendingFile.WriteAll(files, path, System.Text.Encoding.UTF8.GetBytes(note));
        }

        isNoted = true;
    }

    private void Keep(bool isWanted, CancellationToken cancel)
    {
        if (!isWanted)
        {
            RemoveArchive();
        }
        else if (!files.FileExists(ArchivePath))
        {
            using var packed = new MemoryStream();
            ProgramFiles.PackRunning(packed, cancel);
            PendingFile.WriteAll(files, ArchivePath, packed.GetBuffer().AsSpan(0, (int)packed.Length));
            log.LogInformation("the program is kept in {Path}", ArchivePath);
        }
    }

    private void RemoveArchive()
    {
        if (files.FileExists(ArchivePath))
        {
            files.Delete(ArchivePath);
            files.SyncDirectory(directory);
        }
    }
}
