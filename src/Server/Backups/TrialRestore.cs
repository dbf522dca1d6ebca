using System.Diagnostics;
using Microsoft.Extensions.Logging;
using Picodata.Backup;
using Picodata.Core;

namespace Picodata.Server;

/// <summary>Restores a backup on trial, by a process of its own: what that needs of memory and processor it loses first.</summary>
internal sealed class TrialRestore(InstanceContext here, Membership member, InstanceRows rows)
{
    /// <summary>A working archive gets a commit within this time.</summary>
    private static readonly TimeSpan Shipping = TimeSpan.FromSeconds(2);

    /// <summary>The schedule and the page have the same directory for their trials.</summary>
    private readonly SemaphoreSlim turn = new(1, 1);

    /// <summary>Returns the LSN up to which this instance has archived its log, or null.</summary>
    public required Func<long?> ArchivedLsn { get; init; }

    public Task RunAsync(string directory, CancellationToken cancel) => InTurnAsync(() => RestoreAsync(directory, cancel), cancel);

    /// <summary>For sessions, which must not start any number of processes.</summary>
    public Task VerifyInTurnAsync(string directory, CancellationToken cancel) =>
        InTurnAsync(() => VerifyAsync(directory, null, cancel), cancel);

    private async Task InTurnAsync(Func<Task> work, CancellationToken cancel)
    {
        await turn.WaitAsync(cancel);
        try
        {
            await work();
        }
        finally
        {
            turn.Release();
        }
    }

    /// <summary>Reads every byte and row of a backup, and notes beside it what came of that. Throws <see cref="IOException"/> with the findings when it is damaged.</summary>
    /// <param name="progress">Is told percent.</param>
    public async Task VerifyAsync(string directory, Action<int>? progress, CancellationToken cancel)
    {
        const string Finding = "DAMAGED ";
        long begun = here.Time.GetTimestamp();
        try
        {
            await RunToolAsync(progress is null ? ["backup", "verify", directory] : ["backup", "verify", directory, "--progress"], cancel, progress);
            NoteVerified(directory, begun, null);
        }
        catch (IOException failed) when (failed.Message.IndexOf(Finding, StringComparison.Ordinal) is >= 0 and var first)
        {
            NoteVerified(directory, begun, failed.Message[first..].Replace(Finding, "", StringComparison.Ordinal));
            throw;
        }
    }

    private void NoteVerified(string directory, long begun, string? damage)
    {
        try
        {
            var proof = new BackupProof(here.Time.GetUtcNow(), Math.Round(here.Time.GetElapsedTime(begun).TotalSeconds, 1), member.Self.Name) { Damage = damage?[..Math.Min(damage.Length, 2000)] };
            proof.Write(here.Reachable, directory, BackupProof.Verified);
        }
        catch (Exception refused) when (refused is IOException or UnauthorizedAccessException)
        {
            here.Log.LogWarning("the verification result could not be saved next to backup {Backup}: {Reason}", directory, refused.Message);
        }
    }

    private async Task RestoreAsync(string directory, CancellationToken cancel)
    {
        string trial = Path.Combine(PlaceOfTrials, $"restore-trial-{member.Identity.ClusterUuid:N}.part"); // others may have the same shelf
        RemoveTrial(trial);
        try
        {
            long begun = here.Time.GetTimestamp();
            await RestoreWithArchiveAsync(directory, trial, cancel);
            var proof = new BackupProof(here.Time.GetUtcNow(), Math.Round(here.Time.GetElapsedTime(begun).TotalSeconds, 1), member.Self.Name);
            proof.Write(here.Reachable, directory);
            here.Log.LogInformation("backup {Backup} passed a test restore in {Seconds} s, and all rows were compared", directory, proof.Seconds);
        }
        catch (IOException)
        {
            // A trial can also fail for lack of room or memory. The verification decides whether the backup is damaged, and records it.
            await VerifyAsync(directory, null, cancel);
            throw;
        }
        finally
        {
            RemoveTrial(trial);
        }
    }

    /// <summary>Replays the archive after the backup, as far as it reaches. A faulty archive does not count against the backup.</summary>
    private async Task RestoreWithArchiveAsync(string directory, string trial, CancellationToken cancel)
    {
        string[] restore = ["restore", "--path", directory, "--instance-dir", trial];
        if (here.Config.ArchiveDir is not { } archive || await ReplayTargetAsync(directory, cancel) is not { } lsn)
        {
            await RunToolAsync(restore, cancel);
            return;
        }

        try
        {
            await RunToolAsync([.. restore, "--archive", archive, "--to-lsn", $"{lsn}"], cancel);
            here.Log.LogInformation("the test restore of {Backup} has replayed the archive up to LSN {Lsn}", directory, lsn);
        }
        catch (IOException failed)
        {
            RemoveTrial(trial);
            await RunToolAsync(restore, cancel);
            here.Log.LogError("{Backup} can be restored, but the replay of the archive FAILED: {Reason}", directory, failed.Message);
            here.Audit.Tell(new AuditEvent("archive_replay_failed", AuditSeverity.High, InstanceAudit.Admin, "a test of the archive FAILED")
            {
                Fields = [("backup", directory), ("error", failed.Message)],
            });
        }
    }

    /// <summary>Null if the archive has nothing after the backup, or if the backup is one that no log of this cluster continues.</summary>
    private async Task<long?> ReplayTargetAsync(string directory, CancellationToken cancel)
    {
        long committed = rows.Data?.Node.CommitLsn ?? 0;
        await here.UntilAsync(() => !(ArchivedLsn() < committed), Shipping, cancel);
        long? archived = ArchivedLsn();
        try
        {
            BackupManifest backup = BackupManifest.Read(here.Reachable, directory);
            if (backup.ClusterUuid != member.Identity.ClusterUuid || backup.IsMerged || !(archived > backup.Lsn))
            {
                return null;
            }

            // The other replicasets archive at their own pace.
            await Task.Delay(backup.Parts.Count > 0 ? Shipping : TimeSpan.Zero, here.Time, cancel);
            return archived;
        }
        catch (InvalidDataException)
        {
            // The restore reports the damage.
            return null;
        }
    }

    /// <summary>Beside the backups; beside the data where those are in a bucket.</summary>
    private string PlaceOfTrials => BackupPath.IsInBucket(here.Config.BackupDir) ? here.Config.InstanceDir : here.Config.BackupDir;

    private void RemoveTrial(string directory) => FileTree.Remove(here.Files.Disk, directory);

    /// <summary>Null when a trial can be made.</summary>
    public string? WhyNot(string directory)
    {
        if (here.Config.BackupEncryptionKey is not null)
        {
            return "it is encrypted, and its decryption key is not on this machine";
        }

        // a trial next to the data must not take the room that the log needs
        long atHome = rows.Data!.Database.UsedMemory, elsewhere = MemoryElsewhere(directory, atHome);
        long room = here.Files.Disk.AvailableBytes(here.Config.InstanceDir);
        long wanted = (BackupMaker.BytesOfRows(rows.Data!.Database) + elsewhere) * 2;
        if (BackupPath.IsInBucket(here.Config.BackupDir) && room < wanted)
        {
            return $"{room >> 20} MiB are free in {here.Config.InstanceDir}, and {wanted >> 20} MiB are needed";
        }

        long free = MachineMemory.Own.Available, needed = (atHome + elsewhere) * 2;
        return free < needed ? $"{free >> 20} MiB of memory are free, and the restore may need {needed >> 20} MiB" : null;
    }

    /// <summary>A trial loads the rows of all replicasets into one process.</summary>
    private long MemoryElsewhere(string directory, long atHome)
    {
        try
        {
            return BackupManifest.Read(here.Reachable, directory).MemoryElsewhere(atHome);
        }
        catch (Exception unread) when (unread is InvalidDataException or IOException)
        {
            // The trial reports that.
            return 0;
        }
    }

    /// <summary>Runs this program; what it does is in the audit log already. Throws <see cref="IOException"/> with what it said when it fails.</summary>
    /// <param name="progress">Is told the percent that the program shows.</param>
    public async Task RunToolAsync(string[] arguments, CancellationToken cancel, Action<int>? progress = null)
    {
        ProcessStartInfo start = ProgramFiles.Again([.. arguments, "--audit", ""]);
        start.RedirectStandardInput = start.RedirectStandardOutput = start.RedirectStandardError = true;
        foreach (string name in start.Environment.Keys.Where(name => name.StartsWith("PICODATA_", StringComparison.Ordinal)).ToArray())
        {
            start.Environment.Remove(name);
        }

        foreach ((string name, string text) in here.Config.BucketEnvironment)
        {
            start.Environment[name] = text;
        }

        using Process process = Hangup.Start(start);
        process.StandardInput.Close();
        Task<string> output = process.StandardOutput.ReadToEndAsync(CancellationToken.None), errors = ReadErrorsAsync(process.StandardError, progress);
        try
        {
            await process.WaitForExitAsync(cancel);
        }
        catch (OperationCanceledException)
        {
            process.Kill();
            throw;
        }

        if (process.ExitCode != 0)
        {
            throw new IOException($"`picodata {string.Join(' ', arguments)}` failed: {(await output + await errors).Trim()}");
        }
    }

    /// <summary>All but the lines of <see cref="RecoveryProgress"/>.</summary>
    private static async Task<string> ReadErrorsAsync(StreamReader errors, Action<int>? progress)
    {
        var rest = new List<string>();
        while (await errors.ReadLineAsync() is { } line)
        {
            if (progress is not null && line.Split(' ', StringSplitOptions.RemoveEmptyEntries) is [_, var number, "%", ..] && int.TryParse(number, out int percent))
            {
                progress(percent);
            }
            else
            {
                rest.Add(line);
            }
        }

        return string.Join('\n', rest);
    }
}
