using System.CommandLine;
using Picodata.Backup;

namespace Picodata.Server;

/// <summary>The options of <c>picodata restore</c>.</summary>
internal static class RestoreOptions
{
    public static readonly Option<string> Source = new("--path", "-p")
    {
        HelpName = "BACKUP",
        Description = "What to restore: a backup (a directory or s3://BUCKET/PREFIX/NAME); a directory of backups, from which the "
            + "newest suitable one is used; or a copy of an instance's directory, made by any tool",
    };

    public static readonly Option<string?> InstanceDir = new("--instance-dir")
    {
        HelpName = "DIR",
        Description = "Directory to restore into [default: from --config]",
    };

    public static readonly Option<string?> ConfigFile = new("--config", "-c")
    {
        HelpName = "FILE",
        Description = "Configuration file that the instance will run with; it also determines the directory",
    };

    public static readonly Option<bool> Replace = new("--replace")
    {
        Description = "Allow a directory that already holds data; the old data are kept in before-restore until you remove"
            + " them",
    };

    public static readonly Option<bool> Undo = new("--undo")
    {
        Description = "Undo the last restore: bring back the directory's previous contents, and keep the current ones. "
            + "A second --undo reverses the first, or completes an interrupted one",
    };

    public static readonly Option<bool> Join = new("--join")
    {
        Description = "Prepare this instance to join the restored cluster, which another instance starts [default: decided by the peers "
            + "in --config; without peers, join if the directory belongs to a member that did not make the backup]",
    };

    public static readonly Option<bool> First = new("--first")
    {
        Description = "Make this instance start the restored cluster, regardless of the peers and the backup",
    };

    public static readonly Option<bool> Less = new("--incomplete")
    {
        Description = "If some committed data is damaged or unavailable, restore the rest, list what is left out, and "
            + "exit with code 3; without this option, nothing is restored in that case",
    };

    public static readonly Option<bool> RowsLater = new("--rows-later")
    {
        Description = "For a cluster too large for one machine: restore everything except the rows of sharded tables; "
            + "load those with --rows after all replicasets have joined",
    };

    public static readonly Option<bool> Standby = new("--standby")
    {
        Description = "Make the restored cluster a read-only standby, which follows instance.standby.archive until it is promoted",
    };

    public static readonly Option<string[]> WithDirectory = new("--with-directory")
    {
        HelpName = "DIR",
        Description = "The home replicaset is lost: take the rows of another replicaset from its directory instead of the backup; "
            + "once for each replicaset. Needs --incomplete",
    };

    public static readonly Option<string[]> Archive = new("--archive")
    {
        HelpName = "DIR",
        Description = "Log archive (archive_dir); repeat it if instances had separate archives. Restores the latest point in time, "
            + "unless --to-time, --to-lsn, --to-name or --before-transaction is given",
    };

    public static readonly Option<string?> ToTime = new("--to-time")
    {
        HelpName = "TIME",
        Description = "Restore all commits up to this time, such as 2026-12-17T10:15:00.250+01:00; without an offset it is UTC",
    };

    public static readonly Option<long?> ToLsn = new("--to-lsn")
    {
        HelpName = "LSN",
        Description = "Restore all transactions up to this log position",
    };

    public static readonly Option<string?> ToName = new("--to-name")
    {
        HelpName = "NAME",
        Description = "Restore to a point named with pico_create_restore_point",
    };

    public static readonly Option<long?> BeforeTransaction = new("--before-transaction")
    {
        HelpName = "LSN",
        Description = "Restore to just before this transaction; give its LSN or its FIRST-LAST range from `picodata backup log`",
        CustomParser = FirstLsn,
    };

    public static readonly Option<bool> Plan = new("--plan")
    {
        Description = "Show the point in time that would be reached, the steps, and the estimated time; change nothing",
    };

    public static readonly Option<string[]> Table = new("--table")
    {
        HelpName = "TABLE",
        Description = "Restore this table into the running cluster at --peer, instead of into a directory; may be given several "
            + "times",
    };

    public static readonly Option<string[]> Schema = new("--schema")
    {
        HelpName = "SCHEMA",
        Description = "Like --table, for a schema and all its objects; use DATABASE.SCHEMA in another database; may be given several "
            + "times",
    };

    public static readonly Option<string[]> DatabaseName = new("--database")
    {
        HelpName = "DATABASE",
        Description = "Like --table, for a database and all its objects",
    };

    public static readonly Option<string[]> As = new("--as")
    {
        HelpName = "NAME",
        Description = "New name for the table, schema or database [default: its original name, if free]; one for each, in the "
            + "same order",
    };

    public static readonly Option<bool> Undrop = new("--undrop")
    {
        Description = "Find the last DROP of that table, schema or database in the archive, and restore it as it was just before, with "
            + "the objects that CASCADE dropped",
    };

    public static readonly Option<bool> Rows = new("--rows")
    {
        Description = "Load the rows that --rows-later left out into the running cluster at --peer, each into its "
            + "replicaset; if interrupted, run it again to continue",
    };

    /// <summary>Those of a restore into a directory.</summary>
    public static readonly Option[] OfDirectories =
        [InstanceDir, ConfigFile, Replace, Undo, Join, First, RowsLater, WithDirectory, Standby];

    /// <summary>Those that name a point in time.</summary>
    public static readonly Option[] OfMoments = [ToTime, ToLsn, ToName, BeforeTransaction];

    /// <summary>Those of a restore of objects into a running cluster.</summary>
    public static readonly Option[] OfObjects = [Table, Schema, DatabaseName, As, Undrop];

    /// <summary>In the order of the help text.</summary>
    public static readonly Option[] All =
        [Source, RepositoryCommands.Also, .. OfDirectories, Archive, .. OfMoments, Less, Plan, .. OfObjects, Rows];

    /// <summary>The first of these options that the command line has; null when it has none.</summary>
    public static Option? FirstGiven(ParseResult parsed, Option[] options) =>
        Array.Find(options, option => parsed.GetResult(option) is { Implicit: false });

    /// <summary>Takes an LSN, or the range of a transaction as <c>backup log</c> prints it.</summary>
    private static long? FirstLsn(System.CommandLine.Parsing.ArgumentResult given)
    {
        string text = given.Tokens[0].Value;
        if (text.Split('-') is { Length: <= 2 } range && Array.TrueForAll(range, number => long.TryParse(number, out _)))
        {
            return long.Parse(range[0], System.Globalization.CultureInfo.InvariantCulture);
        }

        given.AddError($"--before-transaction: '{text}' is not an LSN; give a number or a range from `picodata backup log`");
        return null;
    }

    /// <summary>A moment as people write it.</summary>
    public static DateTimeOffset Time(string text) =>
        RecoveryTarget.ParseTime(text) ?? throw new ConfigException($"'{text}' is not a valid time: write it as 2026-12-17T10:15:00Z");

    /// <summary>Null: the backup's own.</summary>
    public static RecoveryTarget? Moment(ParseResult parsed, bool hasArchive)
    {
        RecoveryTarget[] said =
        [
            .. parsed.GetValue(ToTime) is { } time ? [RecoveryTarget.AtTime(Time(time))] : Array.Empty<RecoveryTarget>(),
            .. parsed.GetValue(ToLsn) is { } lsn ? [RecoveryTarget.AtLsn(lsn)] : Array.Empty<RecoveryTarget>(),
            .. parsed.GetValue(ToName) is { } name ? [RecoveryTarget.At(name)] : Array.Empty<RecoveryTarget>(),
            .. parsed.GetValue(BeforeTransaction) is { } row ? [RecoveryTarget.Before(row)] : Array.Empty<RecoveryTarget>(),
        ];
        return said.Length > 1 ? throw new ConfigException(
            "specify only one point in time: --to-time, --to-lsn, --to-name or --before-transaction")
            : said.Length == 1 ? said[0]
            : hasArchive ? RecoveryTarget.Newest : null;
    }
}
