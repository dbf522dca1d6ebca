using System.Globalization;
using Picodata.Backup;

namespace Picodata.Server;

/// <summary>Prunes in a process of its own, because that verifies a backup, which needs as much memory as its rows.</summary>
internal sealed class Pruning(InstanceContext here, Membership member, TrialRestore tools)
{
    /// <summary>The parts of a rule that are set, as fields of an audit event.</summary>
    public static IEnumerable<(string Name, string Value)> Describe(RetentionRule rule) =>
        new[] { ("keep", rule.Count), ("keep_days", rule.Days), ("keep_weeks", rule.Weeks), ("keep_months", rule.Months) }
            .Where(part => part.Item2 > 0).Select(part => (part.Item1, part.Item2.ToString(CultureInfo.InvariantCulture)));

    public Task RunAsync(string backups, string? archive, RetentionRule rule, CancellationToken cancel)
    {
        string[] arguments =
        [
            "backup", "prune", backups, .. Describe(rule).Select(part => $"--{part.Name.Replace('_', '-')}={part.Value}"),
            "--cluster", $"{member.Identity.ClusterUuid:D}", .. archive is null ? [] : (string[])["--archive", archive],
        ];
        return AuditedWork.RunAsync(
            here.Audit, "backup_prune", InstanceAudit.Admin, [("directory", backups), .. Describe(rule)],
            () => tools.RunToolAsync(arguments, cancel));
    }
}
