using System.CommandLine;
using Picodata.Backup;

namespace Picodata.Server;

/// <summary>The options of <c>picodata restore</c>.</summary>
internal static class RestoreOptions
{
    public static readonly Option<string> Source = new("--path", "-p")
    {
        HelpName = "BACKUP",
        Description = "Directory of the backup, or its address s3://BUCKET/PREFIX/NAME, a directory of backups, whose newest one that "
            + "fits is taken, or a copy of an instance's directory, made by any tool",
    };

    public static readonly Option<string?> InstanceDir = new("--instance-dir")
    {
        HelpName = "DIR",
        Description = "Where to restore to [default: what --config says]",
    };

    public static readonly Option<string?> ConfigFile = new("--config", "-c")
    {
        HelpName = "FILE",
        Description = "Configuration that the instance will run with; tells its directory",
    };

    public static readonly Option<bool> Replace = new("--replace")
    {
        Description = "The directory may hold data: they are kept in before-restore when the backup is in their place, until you remove"
            + " them",
    };

    public static readonly Option<bool> Undo = new("--undo")
    {
        Description = "Bring back what the directory held before the last restore, instead of restoring; what it holds now is kept. "
            + "Also undoes itself",
    };

    public static readonly Option<bool> Join = new("--join")
    {
        Description = "Another instance begins the restored cluster, and this one joins it with its next start [default: as the peers "
            + "in --config tell; without them, when the directory is that of a member which did not make the backup]",
    };

    public static readonly Option<bool> First = new("--first")
    {
        Description = "This instance begins the restored cluster, whatever peers and backup tell",
    };

    public static readonly Option<bool> Less = new("--incomplete")
    {
        Description = "When a part of what was committed is damaged or out of reach, restore what there is, say what is left out, and "
            + "end with exit code 3; else nothing is restored then",
    };

    public static readonly Option<bool> RowsLater = new("--rows-later")
    {
        Description = "For a cluster with more rows than one machine holds: restore all but the rows of sharded tables, which --rows "
            + "brings when all replicasets have joined",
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
        Description = "Archive of the log (archive_dir), several where instances had one each: restores the newest moment, or the one "
            + "that is said by:",
    };

    public static readonly Option<string?> ToTime = new("--to-time")
    {
        HelpName = "TIME",
        Description = "With all that was committed until then, as 2026-12-17T10:15:00.250+01:00; without an offset it is UTC",
    };

    public static readonly Option<long?> ToLsn = new("--to-lsn")
    {
        HelpName = "LSN",
        Description = "With all transactions up to this position of the log",
    };

    public static readonly Option<string?> ToName = new("--to-name")
    {
        HelpName = "NAME",
        Description = "To a point that pico_create_restore_point has named",
    };

    public static readonly Option<long?> BeforeTransaction = new("--before-transaction")
    {
        HelpName = "LSN",
        Description = "The moment before a mistake; `picodata backup log` finds it, and its range FIRST-LAST may be given as it is",
        CustomParser = FirstLsn,
    };

    public static readonly Option<bool> Plan = new("--plan")
    {
        Description = "Show which moment will be reached, what that takes, and how long; change nothing",
    };

    public static readonly Option<string[]> Table = new("--table")
    {
        HelpName = "TABLE",
        Description = "Put this table into the running cluster that --peer is in, instead of making a directory; may be said several "
            + "times",
    };

    public static readonly Option<string[]> Schema = new("--schema")
    {
        HelpName = "SCHEMA",
        Description = "The same for a schema with all its objects; DATABASE.SCHEMA for one of another database; may be said several "
            + "times",
    };

    public static readonly Option<string[]> DatabaseName = new("--database")
    {
        HelpName = "DATABASE",
        Description = "The same for a database with all its objects",
    };

    public static readonly Option<string[]> As = new("--as")
    {
        HelpName = "NAME",
        Description = "Name that the table, schema or database gets there [default: its own, when that is free]; one for each, in the "
            + "same order",
    };

    public static readonly Option<bool> Undrop = new("--undrop")
    {
        Description = "Find the last DROP of that table, schema or database in the archive, and restore it as it was just before, with "
            + "what CASCADE took",
    };

    public static readonly Option<bool> Rows = new("--rows")
    {
        Description = "Bring the rows that --rows-later has left out into the running cluster that --peer is in, each to its "
            + "replicaset; run again, it goes on where it was interrupted",
    };

    /// <summary>Those of a restore into a directory.</summary>
    public static readonly Option[] OfDirectories = [InstanceDir, ConfigFile, Replace, Undo, Join, First, RowsLater, WithDirectory];

    /// <summary>Those that name a point in time.</summary>
    public static readonly Option[] OfMoments = [ToTime, ToLsn, ToName, BeforeTransaction];

    /// <summary>Those of a restore of objects into a running cluster.</summary>
    public static readonly Option[] OfObjects = [Table, Schema, DatabaseName, As, Undrop];

    /// <summary>In the order of the help text.</summary>
    public static readonly Option[] All = [Source, .. OfDirectories, Archive, .. OfMoments, Less, Plan, .. OfObjects, Rows];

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

        given.AddError($"--before-transaction: '{text}' is no LSN; give a number or a range from `picodata backup log`");
        return null;
    }

    /// <summary>A moment as people write it.</summary>
    public static DateTimeOffset Time(string text) =>
        RecoveryTarget.ParseTime(text) ?? throw new ConfigException($"'{text}' is no time: write it as 2026-12-17T10:15:00Z");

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
        return said.Length > 1 ? throw new ConfigException("say one moment: --to-time, --to-lsn, --to-name or --before-transaction")
            : said.Length == 1 ? said[0]
            : hasArchive ? RecoveryTarget.Newest : null;
    }
}
