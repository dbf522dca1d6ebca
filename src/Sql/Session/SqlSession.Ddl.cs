using Picodata.Core;
using Picodata.Sql.Parsing;
using Picodata.Sql.Types;
using Picodata.Storage;

namespace Picodata.Sql;

/// <summary>Statements that change the catalog.</summary>
public sealed partial class SqlSession
{
    /// <summary>Spaces of tables that end with the transaction.</summary>
    private readonly List<uint> dropAtCommit = [];

    /// <summary>Runs a statement on the catalog, again when it had to wait for a lock. Notices are told once.</summary>
    private async ValueTask<string> RunDdlAsync(Statement statement, Func<DdlContext, string> run)
    {
        if ((transaction.IsReadOnly && transaction.InBlock) || engine.IsStandby)
        {
            throw new DbException(SqlStates.ReadOnlySqlTransaction, "cannot execute a statement that changes the catalog in a read-only transaction");
        }

        hasChangedCatalog = true;
        while (true)
        {
            Transaction current = BeginStatement();
            await FixMomentAsync().ConfigureAwait(false);
            int told = notices.Count;
            int start = current.Savepoint();
            RowsElsewhereException? elsewhere = null;
            string? unclaimed = null;
            Task wait;
            try
            {
                DdlContext context = MakeContext(current, statement);
                int written = current.WriteCount;
                CatalogSnapshot before = context.Catalog;
                string tag;
                using (ownerRights.Withhold())
                {
                    tag = run(context);
                }

                CheckAsked(context, statement, current.WriteCount > written);
                if (context.State.Users.Defaults.Count > 0 && MakesObjects(statement) && DefaultPrivileges.Apply(context, before))
                {
                    transaction.HasUserChanges = true;
                }

                transaction.EndStatement();
                transaction.MarkDdl(context.AuditedChanges);
                return tag;
            }
            catch (LockWaitException blocked)
            {
                wait = blocked.Wait;
            }
            catch (RowsElsewhereException found)
            {
                elsewhere = found;
                wait = Task.CompletedTask;
            }
            catch (TierUnclaimedException first)
            {
                unclaimed = first.Tier;
                wait = Task.CompletedTask;
            }

            notices.RemoveRange(told, notices.Count - told);
            transaction.RollbackStatement();
            current.RollbackTo(start);
            transaction.ForgetCatalog();
            if (elsewhere is not null)
            {
                wait = await BringHomeAsync(elsewhere.Table, elsewhere.DropsRows).ConfigureAwait(false);
            }
            else if (unclaimed is not null)
            {
                await engine.Options.Shards!.ClaimAsync(unclaimed, work.Token).ConfigureAwait(false);
            }

            await work.WaitLockAsync(wait).ConfigureAwait(false);
        }
    }

    /// <summary>ALTER TABLE makes the sequences of new columns.</summary>
    private static bool MakesObjects(Statement statement) => statement
        is CreateTableStatement or CreateViewStatement or CreateSequenceStatement or CreateFunctionStatement or CreateProcedureStatement or CreateSchemaStatement or AlterTableStatement;

    /// <summary>A way to an object that leads past the gate is a fault of this program: nothing is done then.</summary>
    private static void CheckAsked(DdlContext context, Statement statement, bool hasWritten)
    {
        if (hasWritten && !context.Gate.WasAsked)
        {
            throw new DbException(SqlStates.InternalError, $"{statement.GetType().Name} has asked for no right");
        }
    }

    private DdlContext MakeContext(Transaction current, Statement statement) => new(current, Catalog, Actor, evaluation, () =>
    {
        // a statement does not see its own rows: the rest of it becomes another one
        current.EndStatement();
        current.BeginStatement();
        return transaction.Reload();
    })
    {
        Gate = AccessGate.For(statement, transaction.Users, Actor),
        Initiator = LoginName,
        OwnSchema = OwnSchema,
        NewestVersion = () => transaction.Isolation != IsolationLevel.ReadCommitted ? null : engine.Database.Schema.Version,
        Tiers = engine.Tiers,
        HomeTier = engine.Options.Tier,
        Shards = engine.Options.Shards,
        IsSpread = engine.Options.Shards is { } shards ? table => IsSpread(shards, table) : null,
        Notice = (state, message) => AddNotice(NoticeSeverity.Notice, state, message),
    };

    private ValueTask<string>? TryRunDdl(Statement statement)
    {
        StackGuard.Check();
        return TryRunOnNamespaces(statement) ?? statement switch
        {
            CreateTableStatement { AsQuery: null } create => RunDdlAsync(statement, context => Done("CREATE TABLE", () => CreateTable(context, create))),
            DropStatement { Kind: ObjectKind.User or ObjectKind.Role } => RunUsersAsync(statement),
            DropStatement { Kind: ObjectKind.Type or ObjectKind.Domain } drop => RunDdlAsync(statement, context => TypeDdl.Drop(context, drop)),
            CreateTypeStatement type => RunDdlAsync(statement, context => TypeDdl.Create(context, type)),
            AlterTypeStatement type => RunDdlAsync(statement, context => TypeDdl.Alter(context, type)),
            DropStatement drop => RunDdlAsync(statement, context => DropDdl.Run(context, drop)),
            AlterTableStatement alter => RunDdlAsync(statement, context => AlterTable.Run(context, alter)),
            CreatePolicyStatement policy => RunDdlAsync(statement, context => Done("CREATE POLICY", () => PolicyDdl.Create(context, policy))),
            AlterPolicyStatement policy => RunDdlAsync(statement, context => Done("ALTER POLICY", () => PolicyDdl.Alter(context, policy))),
            DropPolicyStatement policy => RunDdlAsync(statement, context => Done("DROP POLICY", () => PolicyDdl.Drop(context, policy))),
            CreateIndexStatement index => RunDdlAsync(statement, context => Done("CREATE INDEX", () => IndexDdl.Create(context, index))),
            CreateViewStatement view => RunDdlAsync(statement, context => Done("CREATE VIEW", () => ViewDdl.Create(context, view))),
            CreateSequenceStatement sequence => RunDdlAsync(statement, context => Done("CREATE SEQUENCE", () => SequenceDdl.Create(context, sequence))),
            AlterSequenceStatement sequence => RunDdlAsync(statement, context => Done("ALTER SEQUENCE", () => SequenceDdl.Alter(context, sequence))),
            CreateProcedureStatement procedure => RunDdlAsync(statement, context => Done("CREATE PROCEDURE", () => RoutineDdl.Create(context, procedure))),
            CreateUserStatement or AlterUserStatement or GrantStatement or DefaultPrivilegesStatement => RunUsersAsync(statement),
            AlterSystemStatement alter when SystemParameter.TryFind(alter.Name) is { IsOfCluster: true } => RequireInSyncAsync(alter),
            AlterSystemStatement alter => RunDdlAsync(statement, context => AlterSystem(context, alter)),
            AuditPolicyStatement policy => RunDdlAsync(statement, context => SetAuditPolicy(context, policy)),
            CommentStatement comment => RunDdlAsync(statement, context => Done("COMMENT", () => CommentDdl.Run(context, comment))),
            ReindexStatement reindex when IndexDdl.ToReindex(Catalog.Catalog, reindex).Length > 0 => RunDdlAsync(statement, context => Done("REINDEX", () => IndexDdl.Reindex(context, reindex))),
            ReindexStatement => new ValueTask<string>(Done("REINDEX", () => AddNotice(NoticeSeverity.Notice, SqlStates.SuccessfulCompletion, UnusedClauses.Notices[UnusedClause.Reindex]))),
            DropAbsentStatement drop => new ValueTask<string>(Done("DROP " + drop.Kind, () =>
                AddNotice(NoticeSeverity.Notice, SqlStates.SuccessfulCompletion, $"no {drop.Kind.ToLowerInvariant()} can exist here, skipping"))),
            SetConstraintsStatement set => SetConstraintsAsync(set),
            _ => null,
        };
    }

    private static string Done(string tag, Action action)
    {
        action();
        return tag;
    }

    /// <summary>Gives the table where the rest of the statement or of the transaction needs it; else, and when it was there before, null.</summary>
    private TableDef? CreateTable(DdlContext context, CreateTableStatement create, bool isFilled = false)
    {
        if (!Sql.CreateTable.Run(context, create) || !(isFilled || create.OnCommit == "drop"))
        {
            return null;
        }

        context.Reload();
        var made = (TableDef)context.Catalog.RelationIn(context.Schema.Oid, create.Name.Name)!;
        if (create.OnCommit == "drop")
        {
            dropAtCommit.Add(made.SpaceId);
        }

        return made;
    }

    /// <summary>ON COMMIT DROP: what the transaction commits has these tables no more.</summary>
    private async ValueTask DropAtCommitAsync()
    {
        uint[] spaces = [.. dropAtCommit];
        dropAtCommit.Clear();
        foreach (uint space in spaces)
        {
            if (Catalog.Catalog.FindTableBySpace(space) is { } table)
            {
                var drop = new DropStatement(ObjectKind.Table, [new ObjectName([table.Schema, table.Name])], true, true);
                await RunDdlAsync(drop, context => DropDdl.Run(context, drop)).ConfigureAwait(false);
            }
        }
    }

    private async ValueTask<string> RunUsersAsync(Statement statement)
    {
        string tag = await RunDdlAsync(statement, context => RunUsers(context, statement)).ConfigureAwait(false);
        transaction.HasUserChanges = true;
        return tag;
    }

    /// <summary>Behind the locks nobody else changes users or rights: it goes by those that are there now, and by no older view.</summary>
    private UserCatalog LockUsers(DdlContext context)
    {
        foreach (SystemTable table in (SystemTable[])[PicoSystemTables.User, PicoSystemTables.Privilege])
        {
            SystemRows.Lock(context.Transaction, table);
            if (!context.Transaction.SeesAll(SystemRows.SpaceOf(context.Transaction, table)))
            {
                throw transaction.Isolation != IsolationLevel.ReadCommitted
                    ? new DbException(SqlStates.SerializationFailure, "users were changed since the transaction began to read", hint: "run the transaction again")
                    : new LockWaitException(Task.CompletedTask);
            }
        }

        return UserCatalog.Load(context.Transaction);
    }

    private string RunUsers(DdlContext context, Statement statement)
    {
        UserCatalog current = LockUsers(context);
        context.Gate = AccessGate.For(statement, current, current.Find(Actor.Id) ?? Actor);
        var users = new UserStatementContext(context.Transaction, current, Actor.Id, 1)
        {
            Gate = context.Gate,
            Policy = context.State.Config.PasswordPolicy,
            DefaultMethod = settings.Get("password_encryption") == "md5" ? PasswordMethod.Md5 : PasswordMethod.ScramSha256,
            Salt = () =>
            {
                byte[] salt = new byte[16];
                lock (engine)
                {
                    engine.Random.NextBytes(salt);
                }

                return salt;
            },
            ParseMoment = text => TypeCodec.For(SqlType.TimestampTz).ParseText(text, settings.Types).AsInt,
            LoginId = identity.LoginId,
            SessionUser = identity.Authorized.Name,
            FindObject = (kind, name) => FindGrantObject(context, kind, name, (statement as GrantStatement)?.ArgumentTypes.GetValueOrDefault(name)),
            AllObjects = (kind, schema) => AllObjects(context.Catalog, kind, context.Catalog.GetSchema(schema.Name, schema.Position).Oid),
            TryGrantOnNamespaces = (granting, grant) => NamespaceGrants.TryRun(context, granting, grant),
            OwnedObjects = id => OwnedObjects(context, id),
            Notify = notices.Add,
            Unlock = engine.Logins.Unlock,
            Audit = context.Audit,
        };
        return statement is DefaultPrivilegesStatement defaults ? DefaultPrivileges.Alter(context, users, defaults) : UserStatements.Execute(users, statement);
    }

    private static AccessObject FindGrantObject(DdlContext context, ObjectKind kind, ObjectName name, IReadOnlyList<TypeName>? types)
    {
        if (kind is ObjectKind.Type or ObjectKind.Domain)
        {
            return TypeDdl.AccessOf(context, name, kind == ObjectKind.Domain);
        }

        if (kind is ObjectKind.Procedure or ObjectKind.Function or ObjectKind.Routine)
        {
            return FunctionChanges.ToGrant(context, kind, name, types);
        }

        Relation relation = context.Find(name)
            ?? throw new DbException(SqlStates.UndefinedTable, $"relation \"{name}\" does not exist", position: name.Position);
        return AccessObject.Of(relation);
    }

    private static List<AccessObject> AllObjects(CatalogSnapshot catalog, ObjectKind kind, uint schema) =>
        kind is ObjectKind.Procedure or ObjectKind.Function or ObjectKind.Routine ? [.. FunctionChanges.AllToGrant(catalog, kind, schema)]
        : [.. catalog.Relations.Where(relation => relation.SchemaOid == schema).Where(relation => kind == ObjectKind.Sequence ? relation is SequenceDef : relation is ViewDef or TableDef { IsSystem: false }).Select(AccessObject.Of)];

    private static List<string> OwnedObjects(DdlContext context, uint id)
    {
        var lines = new List<string>();
        Add("tables", context.Catalog.AllRelations.Where(relation => relation.Owner == id && relation is TableDef or ViewDef).Select(relation => relation.StoredName));
        Add("sequences", context.Catalog.AllRelations.OfType<SequenceDef>().Where(sequence => sequence.Owner == id && sequence.OwnerTableOid == 0).Select(sequence => sequence.StoredName));
        Add("types", context.Catalog.Types.All.Where(type => type.Row.Owner == id).Select(type => type.DisplayName));
        Add("policies", context.Catalog.AllRelations.OfType<TableDef>().SelectMany(table => table.RowSecurity.Policies.Where(policy => policy.Roles.Contains(id)).Select(policy => $"{policy.Name} on {table.StoredName}")));
        Add("functions", context.Catalog.StoredRoutines.Functions.Where(function => function.Owner == id).Select(function => function.Name));
        Add("procedures", context.Catalog.AllRoutines.Where(routine => routine.Owner == id).Select(routine => routine.Name));
        Add("schemas", context.Catalog.Namespaces.Schemas.Where(schema => schema.Owner == id).Select(schema => schema.Name));
        Add("databases", context.Catalog.Namespaces.Databases.Where(database => database.Owner == id).Select(database => database.Name));
        Add("users", context.State.Users.Users.Where(other => other.Owner == id && !other.IsRole && other.Id != id).Select(other => other.Name));
        Add("roles", context.State.Users.Users.Where(other => other.Owner == id && other.IsRole).Select(other => other.Name));
        return lines;

        void Add(string kind, IEnumerable<string> names)
        {
            string list = string.Join(", ", names.Order(StringComparer.Ordinal));
            if (list.Length > 0)
            {
                lines.Add($"owner of {kind} {list}");
            }
        }
    }

    private static Datum? ConstantOf(AlterSystemStatement alter) => alter.Value switch
    {
        null => null,
        LiteralExpr literal => literal.Value,
        ColumnExpr word => Datum.Text(word.Parts[^1]),
        _ => throw new DbException(SqlStates.InvalidParameterValue, "the value of ALTER SYSTEM must be a constant", position: alter.Value.Position),
    };

    private string AlterSystem(DdlContext context, AlterSystemStatement alter)
    {
        context.Gate.RequireAdmin(AccessCommand.ConfigureCluster, "System");
        Datum? value = ConstantOf(alter);
        if (value is { } given)
        {
            engine.Options.CheckParameter?.Invoke(alter.Name.ToLowerInvariant(), given);
        }

        SystemConfiguration.Execute(context.Transaction, alter, value, context.Tiers);
        transaction.HasChangedParameters = true;
        if (!alter.IsReset && SystemParameter.Find(alter.Name) is { WithoutEffect: { } reason } idle)
        {
            context.Notice(SqlStates.SuccessfulCompletion, $"parameter '{idle.Name}' has no effect here: {reason}");
        }

        context.Audit("change_config", AuditSeverity.High, $"`{alter.Name}` was changed", ("key", alter.Name), ("value", value?.ToString() ?? "default"));
        return "ALTER SYSTEM";
    }
}
