using Picodata.Core;
using Picodata.Sql.Execution;
using Picodata.Sql.Parsing;
using Picodata.Sql.Types;
using Picodata.Storage;

namespace Picodata.Sql.Commands;

/// <summary>Runs BACKUP DATABASE and RESTORE DATABASE (docs/operate/owner-backups.md).</summary>
internal sealed class OwnerBackupCommands(
    IInstance instance, ISessionLogin login, ICommandTransaction transaction, PendingNotices notices, IStatementRights rights,
    IStatementRunner runner)
{
    private const string BackupTag = "BACKUP DATABASE", RestoreTag = "RESTORE DATABASE", KeepParameter = "backup_owner_keep";

    public async ValueTask<UtilityResult> BackupAsync(BackupDatabaseStatement backup)
    {
        int keep = RequireAvailable(BackupTag);
        DatabaseDef database = instance.State.Catalog.Namespaces.FindDatabase(backup.Name) ?? throw Namespaces.NoDatabase(backup.Name);
        rights.Gate.Require(AccessCommand.Backup, AccessObject.Of(database));
        BackupMaker make = instance.MakeBackup ?? throw Refusals.Unsupported(BackupTag, null);
        if (new RestoreRequester(instance.State, rights.Actor.Id).FindObstacle(instance.State, database) is { } obstacle)
        {
            notices.Add(NoticeSeverity.Warning, SqlStates.InsufficientPrivilege, $"only admin can restore this backup: {obstacle}");
        }

        var wish = new BackupWish(null, IsIncremental: false, WithProgram: false)
        {
            User = login.Name,
            Owner = new BackupOwner(database.Owner, database.Name, keep, id => instance.State.Users.Find(id) is not null),
        };

        // The answer's remarks are not passed on: they can name the tables of other databases.
        BackupAnswer made = await make(wish, runner.Token).ConfigureAwait(false);
        return new UtilityResult(BackupTag, BackupCommands.BackupColumns, [[Datum.Text(made.Name)]]);
    }

    public async ValueTask<string> RestoreAsync(RestoreDatabaseStatement restore)
    {
        RequireAvailable(RestoreTag);
        if (transaction.IsReadOnly)
        {
            throw ReadOnly(RestoreTag);
        }

        var requester = new RestoreRequester(instance.State, rights.Actor.Id);
        requester.RequireTarget(DdlContext.NewName(new ObjectName([restore.Target])));
        DatabaseRestorer run = instance.RestoreDatabase ?? throw Refusals.Unsupported(RestoreTag, null);
        var wish = new ObjectWish(new ObjectPath(restore.Name), new ObjectPath(restore.Target));
        var order = new DatabaseRestoreOrder(
            restore.Backup, new ObjectRequest([wish], IsUndrop: false) { Requester = rights.Actor.Id },
            [.. instance.State.Users.Users.Select(user => user.Id).Where(requester.ActsFor)], login.Name);
        foreach (RestoreLine line in await run(order, runner.Token).ConfigureAwait(false))
        {
            if (line.What == RestoreLine.LeftOut)
            {
                notices.Add(NoticeSeverity.Warning, SqlStates.Warning, $"left out: {line.Text}");
            }
            else if (line.What == RestoreLine.Note)
            {
                notices.Tell(line.Text);
            }
        }

        return RestoreTag;
    }

    private DbException ReadOnly(string tag) => new(
        SqlStates.ReadOnlySqlTransaction, $"cannot execute {tag} in a read-only transaction",
        hint: instance.IsStandby ? instance.ReadOnlyHint() : null);

    /// <summary>Returns the number of backups that an owner keeps.</summary>
    private int RequireAvailable(string tag)
    {
        // The work runs outside of this transaction, and would wait for its locks.
        transaction.RequireAlone(tag);
        if (instance.IsStandby)
        {
            throw ReadOnly(tag);
        }

        using Transaction look = instance.Database.BeginTransaction(IsolationLevel.ReadCommitted, readOnly: true);
        MemberVersions.Require(look, ClusterFeature.OwnerBackups);
        return instance.Parameter(KeepParameter).AsInt is > 0 and var keep ? (int)keep : throw new DbException(
            SqlStates.ObjectNotInPrerequisiteState, $"{tag} is turned off in this cluster",
            hint: $"admin can turn it on with ALTER SYSTEM SET {KeepParameter} = 2");
    }
}
