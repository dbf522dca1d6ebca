using System.Collections.Frozen;
using Picodata.Sql.Parsing;

namespace Picodata.Sql;

/// <summary>What is done to an object, or to the whole.</summary>
internal enum AccessCommand
{
    Select, SelectForUpdate, Insert, Update, Delete, Truncate, LockForReading, LockForWriting,
    NextValue, CurrentValue, SetValue,
    Create, Replace, Alter, AlterOwn, Rename, Comment, ChangeOwner, Drop, CreateIndex, RenameIndex, DropIndex, ChangePolicies, CreateTrigger, ChangeTriggers, Reference,
    Call, Grant,
    CreateDatabase, ConfigureCluster, Checkpoint, Backup, BackupTo, Restore, AuditPolicy, RestorePoint, WriteLog, ReloadFiles, GrantOnAll,
    ResetStatistics, Refresh, ManagePlugins,
}

/// <summary>What it is done to. The words are those of <c>_pico_privilege</c>, but for views and sequences, which count as tables there.</summary>
internal enum AccessClass { Table, View, Sequence, Routine, Type, User, Role, Schema, Database, Universe, Extension }

/// <summary>What it takes.</summary>
internal enum AccessRight
{
    /// <summary>These are granted, on one object or on all of its type. Owners and admin have them without.</summary>
    Read, Write, Create, Alter, Drop, Execute, Trigger,

    /// <summary>The parts of write on a table or view, which are granted one by one too.</summary>
    Insert, Update, Delete, Truncate,

    /// <summary>To stop those who write: any of update, delete and truncate.</summary>
    Lock,

    /// <summary>To draw from a sequence: granted as usage or write, or write on a table of the same owner that it fills a column of.</summary>
    Use,

    /// <summary>To see what was drawn from a sequence: as <see cref="Use"/>, or granted as read.</summary>
    Look,

    /// <summary>To make a foreign key that refers to a table: granted as references, or as alter, which ALL gives.</summary>
    Refer,

    /// <summary>Of oneself everybody has it, of others who may alter them.</summary>
    Self,

    /// <summary>Nobody can grant it: the owner has it, and admin.</summary>
    Own,

    /// <summary>The attribute BACKUP, which members of a role inherit.</summary>
    Backup,

    /// <summary>Members of <c>pg_checkpoint</c> have it.</summary>
    Checkpoint,

    /// <summary>Admin alone has it.</summary>
    Admin,
}

/// <summary>One line of the table: who does this to an object of that class needs that right.</summary>
internal sealed record AccessRule(AccessCommand Command, AccessClass Class, AccessRight Right);

/// <summary>
/// The one table of who may do what. A statement that is not in <see cref="Statements"/> cannot be run, and one that is there may ask for the commands of its line only; a command without a rule is refused.
/// </summary>
internal static class AccessRules
{
    public static readonly IReadOnlyList<AccessRule> All =
    [
        new(AccessCommand.Select, AccessClass.Table, AccessRight.Read),
        new(AccessCommand.Select, AccessClass.View, AccessRight.Read),
        new(AccessCommand.Select, AccessClass.Sequence, AccessRight.Read),
        new(AccessCommand.SelectForUpdate, AccessClass.Table, AccessRight.Update),
        new(AccessCommand.SelectForUpdate, AccessClass.View, AccessRight.Update),
        new(AccessCommand.Insert, AccessClass.Table, AccessRight.Insert),
        new(AccessCommand.Update, AccessClass.Table, AccessRight.Update),
        new(AccessCommand.Delete, AccessClass.Table, AccessRight.Delete),
        new(AccessCommand.Insert, AccessClass.View, AccessRight.Insert),
        new(AccessCommand.Update, AccessClass.View, AccessRight.Update),
        new(AccessCommand.Delete, AccessClass.View, AccessRight.Delete),
        new(AccessCommand.Truncate, AccessClass.Table, AccessRight.Truncate),
        new(AccessCommand.LockForReading, AccessClass.Table, AccessRight.Read),
        new(AccessCommand.LockForWriting, AccessClass.Table, AccessRight.Lock),
        new(AccessCommand.LockForReading, AccessClass.View, AccessRight.Read),
        new(AccessCommand.LockForWriting, AccessClass.View, AccessRight.Lock),
        new(AccessCommand.NextValue, AccessClass.Sequence, AccessRight.Use),
        new(AccessCommand.CurrentValue, AccessClass.Sequence, AccessRight.Look),
        new(AccessCommand.SetValue, AccessClass.Sequence, AccessRight.Write),

        new(AccessCommand.Create, AccessClass.Table, AccessRight.Create),
        new(AccessCommand.Create, AccessClass.View, AccessRight.Create),
        new(AccessCommand.Create, AccessClass.Sequence, AccessRight.Create),
        new(AccessCommand.Create, AccessClass.Routine, AccessRight.Create),
        new(AccessCommand.Create, AccessClass.User, AccessRight.Create),
        new(AccessCommand.Create, AccessClass.Role, AccessRight.Create),

        // a view reads with its owner's rights, so nobody else may say what it reads
        new(AccessCommand.Replace, AccessClass.View, AccessRight.Own),
        new(AccessCommand.Replace, AccessClass.Routine, AccessRight.Own),
        new(AccessCommand.Alter, AccessClass.Table, AccessRight.Alter),
        new(AccessCommand.Alter, AccessClass.Sequence, AccessRight.Alter),
        new(AccessCommand.Alter, AccessClass.User, AccessRight.Alter),
        new(AccessCommand.Alter, AccessClass.Role, AccessRight.Alter),
        new(AccessCommand.AlterOwn, AccessClass.User, AccessRight.Self),
        new(AccessCommand.AlterOwn, AccessClass.Role, AccessRight.Self),
        new(AccessCommand.Rename, AccessClass.Table, AccessRight.Alter),
        new(AccessCommand.Rename, AccessClass.View, AccessRight.Alter),
        new(AccessCommand.Rename, AccessClass.Sequence, AccessRight.Alter),
        new(AccessCommand.Rename, AccessClass.Routine, AccessRight.Drop),
        new(AccessCommand.Comment, AccessClass.Table, AccessRight.Alter),
        new(AccessCommand.Comment, AccessClass.View, AccessRight.Alter),
        new(AccessCommand.Comment, AccessClass.Sequence, AccessRight.Alter),
        new(AccessCommand.Comment, AccessClass.Routine, AccessRight.Own),
        new(AccessCommand.Comment, AccessClass.User, AccessRight.Alter),
        new(AccessCommand.Comment, AccessClass.Role, AccessRight.Alter),
        new(AccessCommand.Comment, AccessClass.Universe, AccessRight.Admin),
        new(AccessCommand.ChangeOwner, AccessClass.Table, AccessRight.Own),
        new(AccessCommand.ChangeOwner, AccessClass.View, AccessRight.Own),
        new(AccessCommand.ChangeOwner, AccessClass.Sequence, AccessRight.Own),
        new(AccessCommand.Drop, AccessClass.Table, AccessRight.Drop),
        new(AccessCommand.Drop, AccessClass.View, AccessRight.Drop),
        new(AccessCommand.Drop, AccessClass.Sequence, AccessRight.Drop),
        new(AccessCommand.Drop, AccessClass.Routine, AccessRight.Drop),
        new(AccessCommand.Drop, AccessClass.User, AccessRight.Drop),
        new(AccessCommand.Drop, AccessClass.Role, AccessRight.Drop),
        new(AccessCommand.CreateIndex, AccessClass.Table, AccessRight.Create),
        new(AccessCommand.RenameIndex, AccessClass.Table, AccessRight.Alter),
        new(AccessCommand.DropIndex, AccessClass.Table, AccessRight.Drop),
        new(AccessCommand.ChangePolicies, AccessClass.Table, AccessRight.Own),
        new(AccessCommand.Refresh, AccessClass.Table, AccessRight.Own),
        new(AccessCommand.Reference, AccessClass.Table, AccessRight.Refer),

        // who may make tables may make types; everybody may use them
        new(AccessCommand.Create, AccessClass.Type, AccessRight.Create),
        new(AccessCommand.Alter, AccessClass.Type, AccessRight.Own),
        new(AccessCommand.ChangeOwner, AccessClass.Type, AccessRight.Own),
        new(AccessCommand.Comment, AccessClass.Type, AccessRight.Own),
        new(AccessCommand.Drop, AccessClass.Type, AccessRight.Own),
        new(AccessCommand.Grant, AccessClass.Type, AccessRight.Own),


        // a trigger runs with the rights of whoever writes the table
        new(AccessCommand.CreateTrigger, AccessClass.Table, AccessRight.Trigger),
        new(AccessCommand.CreateTrigger, AccessClass.View, AccessRight.Trigger),
        new(AccessCommand.ChangeTriggers, AccessClass.Table, AccessRight.Own),
        new(AccessCommand.ChangeTriggers, AccessClass.View, AccessRight.Own),
        new(AccessCommand.ChangeOwner, AccessClass.Routine, AccessRight.Own),
        new(AccessCommand.Call, AccessClass.Routine, AccessRight.Execute),
        new(AccessCommand.Grant, AccessClass.Table, AccessRight.Own),
        new(AccessCommand.Grant, AccessClass.View, AccessRight.Own),
        new(AccessCommand.Grant, AccessClass.Sequence, AccessRight.Own),
        new(AccessCommand.Grant, AccessClass.Routine, AccessRight.Own),
        new(AccessCommand.Grant, AccessClass.User, AccessRight.Own),
        new(AccessCommand.Grant, AccessClass.Role, AccessRight.Own),
        new(AccessCommand.Alter, AccessClass.Schema, AccessRight.Own),
        new(AccessCommand.Comment, AccessClass.Schema, AccessRight.Own),
        new(AccessCommand.Drop, AccessClass.Schema, AccessRight.Own),
        new(AccessCommand.Grant, AccessClass.Schema, AccessRight.Own),
        new(AccessCommand.Comment, AccessClass.Extension, AccessRight.Own),
        new(AccessCommand.Drop, AccessClass.Extension, AccessRight.Own),
        new(AccessCommand.Alter, AccessClass.Database, AccessRight.Own),
        new(AccessCommand.Comment, AccessClass.Database, AccessRight.Own),
        new(AccessCommand.Drop, AccessClass.Database, AccessRight.Own),
        new(AccessCommand.Grant, AccessClass.Database, AccessRight.Own),
        new(AccessCommand.Backup, AccessClass.Database, AccessRight.Own),
        new(AccessCommand.Restore, AccessClass.Database, AccessRight.Own),
        new(AccessCommand.CreateDatabase, AccessClass.Universe, AccessRight.Create),
        new(AccessCommand.GrantOnAll, AccessClass.Universe, AccessRight.Admin),
        new(AccessCommand.ConfigureCluster, AccessClass.Universe, AccessRight.Admin),
        new(AccessCommand.Checkpoint, AccessClass.Universe, AccessRight.Checkpoint),
        new(AccessCommand.Backup, AccessClass.Universe, AccessRight.Backup),
        new(AccessCommand.BackupTo, AccessClass.Universe, AccessRight.Admin),
        new(AccessCommand.Restore, AccessClass.Universe, AccessRight.Admin),
        new(AccessCommand.AuditPolicy, AccessClass.Universe, AccessRight.Admin),
        new(AccessCommand.ManagePlugins, AccessClass.Universe, AccessRight.Admin),
        new(AccessCommand.RestorePoint, AccessClass.Universe, AccessRight.Backup),
        new(AccessCommand.WriteLog, AccessClass.Universe, AccessRight.Admin),
        new(AccessCommand.ReloadFiles, AccessClass.Universe, AccessRight.Admin),
        new(AccessCommand.ResetStatistics, AccessClass.Universe, AccessRight.Admin),
    ];

    private static readonly FrozenDictionary<(AccessCommand, AccessClass), AccessRight> Rights = All.ToFrozenDictionary(rule => (rule.Command, rule.Class), rule => rule.Right);

    /// <summary>
    /// Every statement of the grammar, with what it may do to objects. Nothing: it is the session's own affair, or it is answered with 0A000, or consists of other statements that are asked for themselves.
    /// </summary>
    public static readonly FrozenDictionary<Type, AccessCommand[]> Statements = new Dictionary<Type, AccessCommand[]>
    {
        [typeof(QueryStatement)] = [AccessCommand.Select, AccessCommand.SelectForUpdate],
        [typeof(InsertStatement)] = [AccessCommand.Insert, AccessCommand.Select],
        [typeof(UpdateStatement)] = [AccessCommand.Update, AccessCommand.Select],
        [typeof(DeleteStatement)] = [AccessCommand.Delete, AccessCommand.Select],
        [typeof(MergeStatement)] = [AccessCommand.Insert, AccessCommand.Update, AccessCommand.Delete, AccessCommand.Select],
        [typeof(CopyStatement)] = [AccessCommand.Insert, AccessCommand.Select],
        [typeof(LockTableStatement)] = [AccessCommand.LockForReading, AccessCommand.LockForWriting],
        [typeof(CallStatement)] = [AccessCommand.Call],

        [typeof(CreateTableStatement)] = [AccessCommand.Create, AccessCommand.Alter, AccessCommand.Reference, AccessCommand.Select],
        [typeof(CreateIndexStatement)] = [AccessCommand.CreateIndex, AccessCommand.Alter],
        [typeof(CreateViewStatement)] = [AccessCommand.Create, AccessCommand.Replace],
        [typeof(CreateSequenceStatement)] = [AccessCommand.Create, AccessCommand.Alter],
        [typeof(CreateProcedureStatement)] = [AccessCommand.Create, AccessCommand.Replace],
        [typeof(CreateUserStatement)] = [AccessCommand.Create, AccessCommand.Grant],
        [typeof(AlterTableStatement)] = [AccessCommand.Alter, AccessCommand.Reference, AccessCommand.Rename, AccessCommand.ChangeOwner, AccessCommand.RenameIndex, AccessCommand.ChangePolicies, AccessCommand.ChangeTriggers, AccessCommand.Replace],
        [typeof(CreateTypeStatement)] = [AccessCommand.Create],
        [typeof(AlterTypeStatement)] = [AccessCommand.Alter, AccessCommand.ChangeOwner],
        [typeof(CreatePolicyStatement)] = [AccessCommand.ChangePolicies],
        [typeof(AlterPolicyStatement)] = [AccessCommand.ChangePolicies],
        [typeof(DropPolicyStatement)] = [AccessCommand.ChangePolicies],
        [typeof(AlterSequenceStatement)] = [AccessCommand.Alter],
        [typeof(CreateFunctionStatement)] = [AccessCommand.Create, AccessCommand.Replace],
        [typeof(CreateOperatorStatement)] = [AccessCommand.Create, AccessCommand.Call],
        [typeof(CreateCastStatement)] = [AccessCommand.Alter, AccessCommand.Call],
        [typeof(AlterFunctionStatement)] = [AccessCommand.Rename, AccessCommand.Replace, AccessCommand.ChangeOwner, AccessCommand.Create],
        [typeof(CreateTriggerStatement)] = [AccessCommand.CreateTrigger, AccessCommand.ChangeTriggers, AccessCommand.Call],
        [typeof(RenameTriggerStatement)] = [AccessCommand.ChangeTriggers],
        [typeof(DropTriggerStatement)] = [AccessCommand.ChangeTriggers],
        [typeof(AlterUserStatement)] = [AccessCommand.Alter, AccessCommand.AlterOwn, AccessCommand.Create],
        [typeof(CommentStatement)] = [AccessCommand.Comment, AccessCommand.ChangeTriggers],
        [typeof(DropStatement)] = [AccessCommand.Drop, AccessCommand.DropIndex],
        [typeof(TruncateStatement)] = [AccessCommand.Truncate, AccessCommand.SetValue],
        [typeof(RefreshStatement)] = [AccessCommand.Refresh],
        [typeof(ReassignOwnedStatement)] = [AccessCommand.ChangeOwner, AccessCommand.Alter],
        [typeof(DropOwnedStatement)] = [AccessCommand.Drop],
        [typeof(GrantStatement)] = [AccessCommand.Grant, AccessCommand.GrantOnAll, AccessCommand.Alter],
        [typeof(DefaultPrivilegesStatement)] = [AccessCommand.Grant],
        [typeof(CreateSchemaStatement)] = [AccessCommand.Create],
        [typeof(CreateExtensionStatement)] = [AccessCommand.Create],
        [typeof(AlterSchemaStatement)] = [AccessCommand.Alter],
        [typeof(CreateDatabaseStatement)] = [AccessCommand.CreateDatabase],
        [typeof(AlterDatabaseStatement)] = [AccessCommand.Alter],
        [typeof(DropDatabaseStatement)] = [AccessCommand.Drop],
        [typeof(AlterSystemStatement)] = [AccessCommand.ConfigureCluster],
        [typeof(AuditPolicyStatement)] = [AccessCommand.AuditPolicy],
        [typeof(PluginStatement)] = [AccessCommand.ManagePlugins],
        [typeof(CheckpointStatement)] = [AccessCommand.Checkpoint],
        [typeof(BackupStatement)] = [AccessCommand.Backup, AccessCommand.BackupTo],
        [typeof(BackupDatabaseStatement)] = [AccessCommand.Backup],
        [typeof(RestoreDatabaseStatement)] = [AccessCommand.Restore, AccessCommand.CreateDatabase],
        [typeof(RestoreStatement)] = [AccessCommand.Restore, AccessCommand.Create],

        // made of others
        [typeof(ExplainStatement)] = [],
        [typeof(PrepareStatement)] = [],
        [typeof(ExecuteStatement)] = [],
        [typeof(DeclareCursorStatement)] = [],
        [typeof(DoStatement)] = [],
        [typeof(PlpgsqlBlockStatement)] = [],
        [typeof(LargeObjectStatement)] = [],

        // the session's own
        [typeof(EmptyStatement)] = [],
        [typeof(TransactionStatement)] = [],
        [typeof(SetStatement)] = [],
        [typeof(SetTransactionStatement)] = [],
        [typeof(SetSnapshotStatement)] = [],
        [typeof(SetConstraintsStatement)] = [],
        [typeof(ShowStatement)] = [],
        [typeof(ResetStatement)] = [],
        [typeof(DiscardStatement)] = [],
        [typeof(DeallocateStatement)] = [],
        [typeof(FetchStatement)] = [],
        [typeof(CloseCursorStatement)] = [],
        [typeof(UnlistenStatement)] = [],

        // there is nothing to be done
        [typeof(ReindexStatement)] = [AccessCommand.CreateIndex],
        [typeof(DropAbsentStatement)] = [],
        [typeof(VacuumStatement)] = [],

        // answered with 0A000
        [typeof(ListenStatement)] = [],
        [typeof(NotifyStatement)] = [],
        [typeof(UnsupportedStatement)] = [],
    }.ToFrozenDictionary();

    /// <summary>What a command takes; null where there is no rule.</summary>
    public static AccessRight? Find(AccessCommand command, AccessClass target) => Rights.TryGetValue((command, target), out AccessRight right) ? right : null;
}
