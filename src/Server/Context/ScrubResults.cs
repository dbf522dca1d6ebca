using Microsoft.Extensions.Logging;
using Picodata.Core;

namespace Picodata.Server;

/// <summary>What an instance last found when it scrubbed one subject.</summary>
/// <param name="Subject"><c>files</c>, <c>replicas</c>, <c>backups</c>, <c>archive</c> or <c>copies</c>.</param>
/// <param name="WholeAt">When the subject was last found whole.</param>
/// <param name="Damage">Damage that is not repaired.</param>
/// <param name="Failure">Why the last check could not be completed.</param>
/// <param name="LastRepair">The last repair since the start of the process.</param>
internal sealed record ScrubResult(
    string Subject, DateTimeOffset? WholeAt = null, string? Damage = null, string? Failure = null, string? LastRepair = null)
{
    public const string Files = "files", Replicas = "replicas", Backups = "backups", Archive = "archive", Copies = "copies";
}

/// <summary>Keeps the results of scrubbing for monitoring, and writes damage and repairs to the logs. Thread-safe.</summary>
internal sealed class ScrubResults(ILogger log, AuditLog audit, TimeProvider time)
{
    private readonly SortedDictionary<string, ScrubResult> results = new(StringComparer.Ordinal);
    private long repairs;

    public ScrubResult[] All
    {
        get
        {
            lock (results)
            {
                return [.. results.Values];
            }
        }
    }

    public void FoundWhole(string subject, DateTimeOffset at) =>
        Change(subject, result => result with { WholeAt = at, Damage = null, Failure = null });

    public void FoundDamage(string subject, string damage)
    {
        log.LogError("DAMAGE in the {Subject}: {Damage}", subject, damage);
        Audit("integrity_violation", $"damage was found in the {subject}", ("error", damage));
        Change(subject, result => result with { Damage = damage, Failure = null });
    }

    public void Failed(string subject, string reason)
    {
        log.LogWarning("the {Subject} could not be checked or repaired: {Reason}", subject, reason);
        Change(subject, result => result with { Failure = reason });
    }

    public void Repaired(string subject, string how)
    {
        log.LogWarning("repair of the {Subject}: {How}", subject, how);
        Audit("repair", $"damage in the {subject} is being repaired", ("action", how));
        Interlocked.Increment(ref repairs);
        Change(subject, result => result with { Damage = null, LastRepair = $"{time.GetUtcNow():u}: {how}" });
    }

    /// <summary>The subject is no longer this instance's to check.</summary>
    public void Forget(string subject)
    {
        lock (results)
        {
            results.Remove(subject);
        }
    }

    public void Measure(Scrape scrape)
    {
        scrape.Set("pico_scrub_repairs_total", Interlocked.Read(ref repairs));
        foreach (ScrubResult result in All)
        {
            scrape.Set("pico_scrub_damaged", result.Damage is null ? 0 : 1, result.Subject);
            scrape.Set("pico_scrub_failed", result.Failure is null ? 0 : 1, result.Subject);
            if (result.WholeAt is { } at)
            {
                scrape.Set("pico_scrub_whole_age_seconds", (time.GetUtcNow() - at).TotalSeconds, result.Subject);
            }
        }
    }

    private void Audit(string title, string message, (string, string) field) =>
        audit.Tell(new AuditEvent(title, AuditSeverity.High, "admin", message) { Fields = [field] });

    private void Change(string subject, Func<ScrubResult, ScrubResult> change)
    {
        lock (results)
        {
            results[subject] = change(results.GetValueOrDefault(subject) ?? new ScrubResult(subject));
        }
    }
}
