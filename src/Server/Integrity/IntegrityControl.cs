using Microsoft.Extensions.Logging;
using Picodata.Core;
using Picodata.Sql;

namespace Picodata.Server;

/// <summary>
/// Decides when an instance checks its integrity (docs/operate/integrity.md).
///
/// 1. The files are checked before any port for clients opens, and the definitions before an engine gets its first session.
/// 2. Both are checked again after each interval, and whenever their list changes. A violation is checked again each minute.
/// 3. A check that cannot be made is a violation.
/// </summary>
/// <param name="hasDefinitions">False while a replicaset has not yet received the definitions from the home.</param>
internal sealed class IntegrityControl(InstanceContext here, string directory, SqlInRole sql, Func<bool> hasDefinitions)
{
    /// <summary>In the working directory: the list that the instance last saw. It serves only to report renewals.</summary>
    private const string SeenName = "integrity.seen";

    private static readonly TimeSpan LookInterval = TimeSpan.FromSeconds(1), RetryInterval = TimeSpan.FromMinutes(1);

    private readonly IntegrityDirectory place = new(directory);
    private readonly FileCheck files = new(AppContext.BaseDirectory, [.. FileDigests.UsedBy(here.Config)]);
    private readonly IntegrityVerdict verdict = new(here.Gate, here.Audit, here.Loggers.CreateLogger("Integrity"));
    private volatile string? sealedBy;
    private string filesStamp = "";
    private byte[]? seen;

    /// <summary>What the definitions were last checked against. Used only while the engine is held.</summary>
    private (string? Key, string Seal, DateTimeOffset? OpenUntil) checkedWith;

    /// <summary>The key that must have sealed the definitions; null when this instance does not check them.</summary>
    public string? SealedBy => sealedBy;

    /// <summary>Call it before the first engine opens.</summary>
    public void Begin()
    {
        CheckFiles(isRetry: false);
        sql.Opened = engine => CheckDefinitions(engine, isDue: true, isRetry: false);
        if (place.Weakness() is { } weakness)
        {
            here.Log.LogWarning("integrity control finds only accidents: {Weakness}, and so can replace the signed list", weakness);
        }
    }

    public async Task RunAsync(CancellationToken cancel)
    {
        for (long full = here.Time.GetTimestamp(), last = full; ;)
        {
            await Task.Delay(LookInterval, here.Time, cancel);
            bool isDue = here.Time.GetElapsedTime(full) + LookInterval >= here.Config.IntegrityInterval;
            bool isRetry = !isDue && verdict.IsViolated && here.Time.GetElapsedTime(last) >= RetryInterval;
            full = isDue ? here.Time.GetTimestamp() : full;
            last = isDue || isRetry ? here.Time.GetTimestamp() : last;
            if (isDue || isRetry || place.Stamp() != filesStamp)
            {
                CheckFiles(isRetry);
            }

            await sql.UseAsync(engine => CheckDefinitions(engine, isDue || isRetry, isRetry), cancel);
        }
    }

    /// <summary>Checks the definitions at once, before stored code is loaded. False after a violation, and without an engine.</summary>
    public async Task<bool> CheckNowAsync(CancellationToken cancel)
    {
        bool isChecked = false;
        await sql.UseAsync(
            engine =>
            {
                CheckDefinitions(engine, isDue: true, isRetry: true);
                isChecked = true;
            },
            cancel);
        return isChecked && !verdict.IsViolated;
    }

    private void CheckFiles(bool isRetry)
    {
        filesStamp = place.Stamp();
        try
        {
            (SignedList list, byte[] bytes, string key) = place.Read();
            NoteRenewal(list, bytes, key);
            sealedBy = list.SealedBy;
            verdict.Report(SignedList.Files, list, files.Run(list), isRetry);
        }
        catch (InvalidDataException invalid)
        {
            verdict.Report(SignedList.Files, null, [new($"dbms: {place.ListPath}", $"is not valid: {invalid.Message}")], isRetry);
        }
    }

    private void NoteRenewal(SignedList list, byte[] bytes, string key)
    {
        string path = Path.Combine(here.Config.InstanceDir, SeenName);
        try
        {
            seen ??= File.Exists(path) ? File.ReadAllBytes(path) : [];
            if (!seen.AsSpan().SequenceEqual(bytes))
            {
                AuditEvent renewal = IntegrityVerdict.Renewal(SignedList.TryParse(seen, SignedList.Files), list);
                (string, string) sealKey = ("sealed_by", list.SealedBy is { } other ? IntegrityDirectory.Fingerprint(other) : "");
                here.Audit.Tell(renewal with { Fields = [.. renewal.Fields, ("key", IntegrityDirectory.Fingerprint(key)), sealKey] });
                seen = bytes;
                PendingFile.WriteAll(here.Files.Disk, path, bytes);
            }
        }
        catch (Exception failed) when (failed is IOException or UnauthorizedAccessException)
        {
            seen ??= [];
            here.Log.LogWarning("the signed list could not be recorded in {Path}: {Reason}", path, failed.Message);
        }
    }

    private void CheckDefinitions(SqlEngine engine, bool isDue, bool isRetry)
    {
        if (sealedBy is not { } key)
        {
            checkedWith = default;
            verdict.Report(SignedList.Definitions, null, []);
            return;
        }

        try
        {
            var definitions = new SealedDefinitions(engine);
            DateTimeOffset now = here.Time.GetUtcNow();
            string stamp = Convert.ToBase64String(definitions.ReadSealStart());
            if ((isDue || (key, stamp) != (checkedWith.Key, checkedWith.Seal) || now >= checkedWith.OpenUntil) && hasDefinitions())
            {
                checkedWith = (key, stamp, null);
                (SignedList? seal, List<Difference> differences) = SealRules.Check(definitions.Read(), key, now);
                checkedWith.OpenUntil = seal?.IsOpen(now) == true ? seal.OpenUntil : null;
                verdict.Report(SignedList.Definitions, seal, differences, isRetry);
            }
        }
        catch (Exception failure)
        {
            // Edited rows can break the loading of the catalog in any way.
            Difference unreadable = new("database: the catalog", $"{Difference.Unreadable}: {failure.Message}");
            verdict.Report(SignedList.Definitions, null, [unreadable], isRetry: true);
        }
    }
}
