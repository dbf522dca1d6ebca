using Picodata.Core;
using Picodata.Storage;

namespace Picodata.Sql;

/// <summary>
/// Tables that have their definitions and wait for their rows.
///
/// W1 No plan is made for a statement that reaches such a table, so views, partitions, functions and direct statements are refused too.
/// W2 A foreign key does not look into it, and no statement but DROP changes its definition.
/// W3 A table waits from before its first session on, so no cached plan is older than the mark.
/// </summary>
public static class WaitingTables
{
    /// <summary>The name of a staged table begins with this. Versions before 0.3.0 also renamed tables that wait for a backup.</summary>
    public const string Prefix = "restoring_";

    /// <summary>Versions before 0.3.0 marked a table that waits for its rows with a comment that begins like this.</summary>
    public const string AwaitsRowsMark = "waits for its rows: picodata restore";

    private const string OlderMark = AwaitsRowsMark + " --path .../";

    /// <summary>The backup that a table waits for; null for a table that has its rows.</summary>
    internal static string? BackupOf(string name, TableExtras extras) => extras.AwaitedBackup
        ?? (name.StartsWith(Prefix, StringComparison.Ordinal) && extras.Comment?.StartsWith(OlderMark, StringComparison.Ordinal) == true
            ? extras.Comment[OlderMark.Length..].Split(' ')[0]
            : null);

    /// <summary>The names of the backups whose rows the tables of an image wait for.</summary>
    public static IReadOnlyList<string> BackupsIn(DatabaseImage image) =>
    [
        .. image.Schema.Spaces.Select(space => BackupOf(space.Name, TableExtras.In(image, space.Id))).OfType<string>()
            .Where(backup => backup.Length > 0).Distinct(),
    ];

    /// <summary>Throws 55000 for a table that waits.</summary>
    public static void RequireRows(Relation relation)
    {
        if (relation is TableDef { AwaitedBackup: { } backup })
        {
            throw new DbException(
                SqlStates.ObjectNotInPrerequisiteState,
                $"table \"{relation.Name}\" is waiting for its rows to be restored",
                hint: backup.Length == 0 ? null : $"load them with: picodata restore --path .../{backup} --rows --peer ADDRESS");
        }
    }
}
