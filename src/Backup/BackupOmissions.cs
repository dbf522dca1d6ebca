using System.Text.RegularExpressions;
using Picodata.Storage;

namespace Picodata.Backup;

/// <summary>What the cluster has and a backup does not hold. It is the member <c>omitted</c> of the manifest.</summary>
/// <param name="UnloggedCount">The number of UNLOGGED tables. A backup holds their definitions, but not their rows.</param>
/// <param name="UnloggedTables">Their names. Empty in the manifest of an encrypted backup, which is not encrypted itself.</param>
/// <param name="Cookie">The cluster has a service password.</param>
public sealed partial record BackupOmissions(int UnloggedCount, IReadOnlyList<string> UnloggedTables, bool Cookie)
{
    private const int MostNames = 20;

    /// <summary>The backups that <c>restore --rows-later</c> has left rows in. Null in the manifest of an earlier version.</summary>
    public IReadOnlyList<string>? AwaitedBackups { get; init; }

    public static BackupOmissions Of(DatabaseSchema schema, bool hasCookie)
    {
        string[] names =
        [
            .. schema.Spaces
                .Where(space => space is { IsTemporary: true, IsSystem: false } && !SessionSchema().IsMatch(space.Name))
                .Select(space => space.Name)
                .Order(StringComparer.Ordinal),
        ];
        return new BackupOmissions(names.Length, names, hasCookie);
    }

    /// <summary>One line for each kind of omission.</summary>
    public IEnumerable<string> Describe()
    {
        if (UnloggedCount > 0)
        {
            string more = UnloggedCount > MostNames ? $" and {UnloggedCount - MostNames} more" : "";
            yield return UnloggedTables.Count == 0
                ? $"the rows of UNLOGGED tables ({UnloggedCount} in total): a restore leaves them empty"
                : $"the rows of UNLOGGED tables, which a restore leaves empty: {string.Join(", ", UnloggedTables.Take(MostNames))}{more}";
        }

        foreach (string backup in AwaitedBackups ?? [])
        {
            yield return $"the rows of sharded tables that still wait for `picodata restore --path .../{backup} --rows`: keep that backup";
        }

        if (Cookie)
        {
            yield return "the service password: a restored instance runs without one unless its directory has .picodata-cookie";
        }
    }

    internal BackupOmissions WithoutNames() => this with { UnloggedTables = [] };

    /// <summary>Temporary tables of sessions are temporary spaces too. Their stored names contain the session's schema.</summary>
    [GeneratedRegex(@"(^|\.)pg_temp_\d+\.")]
    private static partial Regex SessionSchema();
}
