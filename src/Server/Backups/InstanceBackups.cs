using Picodata.Backup;
using Picodata.Core;
using Picodata.Sharding;
using Picodata.Sql;
using Picodata.Sql.Commands;

namespace Picodata.Server;

/// <summary>All that an instance has to do with backups: made when a session asks, made by the clock, told of in tables, and the archive of the log.</summary>
internal sealed class InstanceBackups
{
    private readonly InstanceContext here;
    private readonly BackupConfigurations configurations;
    private readonly BackupMaker maker;
    private readonly OwnerBackups owners;
    private readonly BackupGauges gauges;
    private readonly HomeNote[] notes;

    public InstanceBackups(InstanceContext here, Membership member, InstanceRows rows, SqlInRole sql, InstanceSessions sessions)
    {
        this.here = here;
        configurations = new BackupConfigurations(here, member);
        maker = new BackupMaker(here, member, rows, configurations) { Parameter = name => sql.IsOpen ? sql.Parameter(name) : null };
        owners = new OwnerBackups(here, member, maker);
        Shelf = new BackupShelfView(here);
        Trial = new TrialRestore(here, member, rows) { ArchivedLsn = () => Archive!.ArchivedLsn };
        gauges = new BackupGauges(here, member, rows);
        Missing = new MissingBackup(here, member, rows);
        Schedule = new ScheduledBackups(here, member, sql, sessions, Trial) { Maker = maker, Missing = Missing };
        Marks = new MarkReport(here, sql);
        Archive = new LogArchive(here, member, rows, Marks);
        notes =
        [
            new HomeNote(here, member, MissingBackup.Procedure, Missing.DescribeAsync),
            new HomeNote(here, member, MarkReport.Procedure, _ => Task.FromResult(Marks.Describe())),
        ];
    }

    /// <summary>Raised after each backup.</summary>
    public event Action? Made;

    public ScheduledBackups Schedule { get; }

    public BackupShelfView Shelf { get; }

    public TrialRestore Trial { get; }

    /// <inheritdoc cref="BackupMaker.TellProgress"/>
    public Sql.SystemViews.BackupProgress? Progress => maker.TellProgress();

    public MissingBackup Missing { get; }

    public LogArchive Archive { get; }

    public MarkReport Marks { get; }

    /// <summary>What <c>picodata status</c> says about backups and points in time.</summary>
    public async Task<string> AskNotesAsync(CancellationToken cancel) => string.Concat(await Task.WhenAll(notes.Select(note => note.AskAsync(cancel))));

    /// <summary>What peers may ask.</summary>
    public void Serve()
    {
        here.Services.Add(BackupConfigurations.Procedure, (_, _) => new(configurations.Tell()));
        Array.ForEach(notes, note => note.Serve());
        Archive.Shared.Serve();
    }

    /// <summary>What sessions can say and see of backups.</summary>
    /// <param name="coordinator">Null where no backups are made.</param>
    public SqlEngineOptions Offer(SqlEngineOptions options, Coordinator? coordinator) => options with
    {
        MakeBackup = coordinator is null ? null
            : (wish, limit) => wish.Verified is { } name ? VerifyAsync(name, wish.User, limit)
                : wish.Owner is { } owner ? owners.MakeAsync(coordinator, wish, owner, limit)
                : MakeAsync(coordinator, wish, limit),
        BackupProgress = maker.TellProgress,
        Backups = Shelf.List,
        CheckParameter = BackupSchedule.Check,
        RestorePointProblem = Marks.Fault,
        RecoveryWindow = here.Config.ArchiveDir is null ? null : Archive.TellWindow,
    };

    public void Measure(Scrape scrape)
    {
        Archive.Measure(scrape);
        Marks.Measure(scrape);
        Schedule.Measure(scrape);
        gauges.Measure(scrape);
    }

    private async ValueTask<BackupAnswer> MakeAsync(Coordinator coordinator, BackupWish wish, CancellationToken cancel)
    {
        BackupAnswer made = await maker.MakeAsync(coordinator, wish, cancel);
        gauges.Outdate();
        Made?.Invoke();
        return made;
    }

    private async ValueTask<BackupAnswer> VerifyAsync(string name, string user, CancellationToken cancel)
    {
        string root = here.Config.BackupDir, directory = Path.Combine(root, name);
        try
        {
            if (!BackupName.IsName(name) || !await Task.Run(() => here.Reachable.DirectoryExists(directory), cancel).WaitAsync(cancel))
            {
                throw new DbException(SqlStates.UndefinedObject, $"there is no backup \"{name}\"", hint: "_pico_backup lists the backups");
            }

            await AuditedWork.RunAsync(
                here.Audit, "backup_verify", user, [("backup", directory)], () => Trial.VerifyInTurnAsync(directory, cancel));
            return new BackupAnswer(name, root, ["the backup is intact"]);
        }
        catch (Exception failed) when (failed is IOException or UnauthorizedAccessException)
        {
            throw new DbException(SqlStates.IoError, $"backup {name} did not pass its verification", failed.Message, cause: failed);
        }
    }
}
