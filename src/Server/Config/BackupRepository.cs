using System.Globalization;
using Picodata.Backup;

namespace Picodata.Server;

/// <summary>A further place for backups and the archive: an item of <c>instance.backup_repositories</c>.</summary>
internal sealed record BackupRepository(string Root, RetentionRule Retention)
{
    public const string Parameter = "instance.backup_repositories";

    public string BackupDir => Path.Combine(Root, "backup");

    public string ArchiveDir => Path.Combine(Root, "archive");

    /// <summary>Reads items such as <c>/mnt/second?keep=7&amp;months=12</c>, separated by commas.</summary>
    /// <param name="taken">The instance's own directories for backups and the archive.</param>
    public static BackupRepository[] ParseAll(string text, IEnumerable<string> taken)
    {
        BackupRepository[] all = [.. text.Split(',', StringSplitOptions.TrimEntries | StringSplitOptions.RemoveEmptyEntries).Select(Parse)];
        HashSet<string> used = [.. taken.Select(Path.TrimEndingDirectorySeparator)];
        return all.SelectMany(one => (string[])[one.BackupDir, one.ArchiveDir]).FirstOrDefault(place => !used.Add(place)) is { } twice
            ? throw new ConfigException($"invalid value for `{Parameter}`: {twice} would be used twice; give each repository its own place")
            : all;
    }

    private static BackupRepository Parse(string item)
    {
        string[] parts = item.Split('?', 2);
        if (!Path.IsPathRooted(parts[0]) && !BackupPath.IsInBucket(parts[0]))
        {
            throw new ConfigException($"invalid value '{item}' for `{Parameter}`: specify an absolute path, or s3://BUCKET/PREFIX");
        }

        var rule = new RetentionRule(0);
        foreach (string setting in parts.Skip(1).SelectMany(settings => settings.Split('&')))
        {
            string[] pair = setting.Split('=', 2);
            bool isCount = int.TryParse(pair.ElementAtOrDefault(1), NumberStyles.None, CultureInfo.InvariantCulture, out int count);
            rule = (isCount ? pair[0] : null) switch
            {
                "keep" => rule with { Count = count },
                "days" => rule with { Days = count },
                "weeks" => rule with { Weeks = count },
                "months" => rule with { Months = count },
                _ => throw new ConfigException($"invalid setting '{setting}' in `{Parameter}`: use keep=N, days=N, weeks=N or months=N"),
            };
        }

        return new BackupRepository(Path.TrimEndingDirectorySeparator(BackupPath.Full(parts[0])), rule);
    }
}
