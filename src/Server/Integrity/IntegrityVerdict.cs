using System.Globalization;
using Microsoft.Extensions.Logging;
using Picodata.Core;
using Picodata.PgWire;

namespace Picodata.Server;

/// <summary>Reports checks, and keeps the gate closed while the newest check of any kind has differences. Thread-safe.</summary>
internal sealed class IntegrityVerdict(LoginGate gate, IAuditLog audit, ILogger log)
{
    /// <summary>A replaced runtime has hundreds of files, and the queue of the audit log is limited.</summary>
    public const int MostEvents = 100;

    private readonly Lock guard = new();
    private readonly Dictionary<string, IReadOnlyList<Difference>> newest = [];

    public bool IsViolated
    {
        get
        {
            lock (guard)
            {
                return newest.Values.Any(differences => differences.Count > 0);
            }
        }
    }

    /// <summary>The event for a list that replaces another.</summary>
    public static AuditEvent Renewal(SignedList? before, SignedList list)
    {
        string changes = before is null ? "" : Difference.Summary(Difference.Between(before.Digests, list.Digests), MostEvents);
        (string title, string what) = list.OpenUntil is { } end
            ? ("integrity_opened", $"opened for changes until {SignedList.TimeText(end)}")
            : ("integrity_renewed", "signed");
        return new AuditEvent(title, AuditSeverity.High, list.Signer, $"the list of {list.Kind} was {what}")
        {
            Fields = [("list", list.Kind), Serial(list), ("signed", SignedList.TimeText(list.Signed)), ("changes", changes)],
        };
    }

    /// <summary>The event for a user whom the gate has refused.</summary>
    public static AuditEvent Refusal(string user, string? address) =>
        new("auth_fail", AuditSeverity.High, user, $"failed to authenticate user `{user}`")
        {
            Fields = [("user", user), ("verdict", "Integrity violation; only admin may connect"), ("remote_address", address ?? "")],
        };

    /// <param name="list">Null when no valid list was found.</param>
    /// <param name="isRetry">The same result is not reported again.</param>
    public void Report(string kind, SignedList? list, IReadOnlyList<Difference> differences, bool isRetry = false)
    {
        lock (guard)
        {
            bool isKnown = isRetry && newest.TryGetValue(kind, out IReadOnlyList<Difference>? last) && last.SequenceEqual(differences);
            Take(kind, differences);
            if (isKnown)
            {
                return;
            }

            if (differences.Count > 0)
            {
                TellViolation(kind, differences);
            }
            else if (list is not null)
            {
                string result = list.OpenUntil is null ? "match their signed list" : "are open for changes, or match their signed list";
                audit.Tell(new AuditEvent("integrity_verified", AuditSeverity.Low, InstanceAudit.Admin, $"the {kind} {result}")
                {
                    Fields = [("list", kind), Serial(list)],
                });
            }
        }
    }

    private static (string, string) Serial(SignedList list) => ("serial", list.Serial.ToString(CultureInfo.InvariantCulture));

    private void Take(string kind, IReadOnlyList<Difference> differences)
    {
        bool wasViolated = IsViolated;
        newest[kind] = differences;
        if (IsViolated)
        {
            gate.Close(new DbException(
                SqlStates.InvalidAuthorizationSpecification, "an integrity violation was detected: only admin may connect",
                hint: "the administrator finds what has changed in the log and the audit log of the instance"));
        }
        else if (wasViolated)
        {
            gate.Open();
            log.LogInformation("the integrity violation has ended: all users may connect again");
        }
    }

    private void TellViolation(string kind, IReadOnlyList<Difference> differences)
    {
        log.LogError(
            "INTEGRITY VIOLATION, only admin may connect: {Differences}; if this is intended, run `picodata integrity {Command}`",
            Difference.Summary(differences, 10), kind == SignedList.Files ? "renew" : "seal");
        string count = differences.Count.ToString(CultureInfo.InvariantCulture);
        foreach (Difference one in differences.Take(MostEvents))
        {
            audit.Tell(new AuditEvent("integrity_violation", AuditSeverity.High, InstanceAudit.Admin, "integrity violation detected")
            {
                Fields = [("error", one.ToString()), ("object", one.Object), ("differences", count)],
            });
        }
    }
}
