using Picodata.Core;
using Picodata.Sql.Parsing;

namespace Picodata.Sql;

/// <summary>The session's database and its own schema; statements about databases, which concern other sessions.</summary>
public sealed partial class SqlSession
{
    /// <summary>How long others are given to leave a database: a client that has just closed its connection does not wait until that is known here.</summary>
    private static readonly TimeSpan TimeToLeave = TimeSpan.FromSeconds(5);

    private readonly TaskCompletionSource ended = new(TaskCreationOptions.RunContinuationsAsynchronously);

    /// <summary>Oid of the database that it is connected to.</summary>
    internal uint DatabaseOid { get; }

    private SchemaDef OwnSchema => new(CatalogOids.TemporarySchema(ProcessId), $"{SchemaDef.TemporaryPrefix}{ProcessId}", UserCatalog.Admin, DatabaseOid);

    private ValueTask<string>? TryRunOnNamespaces(Statement statement) => statement switch
    {
        CreateSchemaStatement create => CreateSchemaAsync(create),
        AlterSchemaStatement alter => RunDdlAsync(statement, context => Done("ALTER SCHEMA", () => SchemaDdl.Alter(context, alter))),
        DropStatement { Kind: ObjectKind.Schema } drop => RunDdlAsync(statement, context => Done("DROP SCHEMA", () => SchemaDdl.Drop(context, drop))),
        CreateDatabaseStatement create => CreateDatabaseAsync(create),
        AlterDatabaseStatement alter => AlterDatabaseAsync(alter),
        DropDatabaseStatement drop => DropDatabaseAsync(drop),
        DiscardStatement { Target: DiscardTarget.All or DiscardTarget.Temp } discard when Catalog.Catalog.Path.Temporary is not null => DiscardTemporaryAsync(discard),
        _ => null,
    };

    /// <summary>The statements in it run as its owner, with it at the head of the path, and in an order in which they can name each other.</summary>
    private async ValueTask<string> CreateSchemaAsync(CreateSchemaStatement create)
    {
        string owner = create.Owner is null or "current_user" or "current_role" or "session_user" ? Actor.Name : create.Owner, name = create.Name ?? owner;
        Statement[] elements = [.. create.Elements.Select(element => (Element: element, Rank: RankOf(element, name))).OrderBy(one => one.Rank).Select(one => one.Element)];
        string tag = await RunDdlAsync(create, context => Done("CREATE SCHEMA", () => SchemaDdl.Create(context, create))).ConfigureAwait(false);
        if (elements.Length == 0)
        {
            return tag;
        }

        // an error takes these back with the transaction
        int mark = settings.Mark;
        string path = settings.Get(SessionPath.Setting);
        settings.Set(SessionPath.Setting, SessionPath.Join(SessionPath.Setting, [name, .. SessionPath.Split(path) ?? []]), isLocal: true);
        if (owner != Actor.Name)
        {
            settings.Set(SessionIdentity.Role, owner, isLocal: true);
        }

        foreach (Statement element in elements)
        {
            await (TryRunDdl(element) ?? TryRunRoutineDdl(element))!.Value.ConfigureAwait(false);
        }

        settings.RollbackTo(mark);
        return tag;
    }

    /// <summary>42P15 for an object of another schema, 42601 for a statement that cannot stand in CREATE SCHEMA.</summary>
    private static int RankOf(Statement element, string schema)
    {
        (int rank, ObjectName? made) = element switch
        {
            CreateSequenceStatement { IsTemporary: false } sequence => (0, sequence.Name),
            CreateTableStatement { IsTemporary: false, AsQuery: null } table => (1, table.Name),
            CreateViewStatement { IsTemporary: false } view => (2, view.Name),
            CreateIndexStatement index => (3, index.Table),
            CreateTriggerStatement trigger => (4, trigger.Table),
            GrantStatement => (5, null),
            _ => throw new DbException(SqlStates.SyntaxError, "CREATE SCHEMA can contain only permanent tables, views, sequences, indexes, triggers and GRANT", position: element.Position),
        };
        return (made?.Schema ?? schema) == schema ? rank
            : throw new DbException(SqlStates.InvalidSchemaDefinition, $"CREATE specifies a schema ({made!.Schema}) different from the one being created ({schema})");
    }

    private async ValueTask<string> DiscardTemporaryAsync(DiscardStatement discard)
    {
        string tag = Discard(discard);
        return await RunDdlAsync(discard, context => Done(tag, () =>
        {
            context.Gate.RequireNothing();
            SchemaDdl.Delete(context, context.Catalog.Path.Temporary!);
        })).ConfigureAwait(false);
    }

    private ValueTask<string> CreateDatabaseAsync(CreateDatabaseStatement create) => RunDdlAsync(create, context =>
    {
        RequireAlone("CREATE DATABASE");
        context.Gate.RequireCreateDatabase();
        DatabaseDdl.Create(context, create);
        return "CREATE DATABASE";
    });

    private async ValueTask<string> AlterDatabaseAsync(AlterDatabaseStatement alter)
    {
        if (alter.Action is RenameAction)
        {
            DatabaseDef database = Catalog.Catalog.Namespaces.Reached(alter.Name, transaction.Users) ?? throw Namespaces.NoDatabase(alter.Name);
            Gate.Require(AccessCommand.Alter, AccessObject.Of(database));
            Gate.RequireCreateDatabase();
            if (database.Oid == DatabaseOid || database.Oid == DatabaseDef.FirstOid)
            {
                throw new DbException(SqlStates.FeatureNotSupported, $"{(database.Oid == DatabaseOid ? "current" : "the first")} database cannot be renamed");
            }

            await AwaitLeavingAsync(database).ConfigureAwait(false);
        }

        return await RunDdlAsync(alter, context => Done("ALTER DATABASE", () => DatabaseDdl.Alter(context, alter))).ConfigureAwait(false);
    }

    private async ValueTask<string> DropDatabaseAsync(DropDatabaseStatement drop)
    {
        const string tag = "DROP DATABASE";
        RequireAlone(tag);
        if (Catalog.Catalog.Namespaces.FindDatabase(drop.Name == "postgres" ? DatabaseDef.First.Name : drop.Name) is not { } database)
        {
            return drop.IfExists
                ? Done(tag, () => AddNotice(NoticeSeverity.Notice, SqlStates.SuccessfulCompletion, $"database \"{drop.Name}\" does not exist, skipping"))
                : throw Namespaces.NoDatabase(drop.Name);
        }

        Gate.Require(AccessCommand.Drop, AccessObject.Of(database));
        if (database.Oid == DatabaseOid || database.Oid == DatabaseDef.FirstOid)
        {
            throw database.Oid == DatabaseOid ? new DbException(SqlStates.ObjectInUse, "cannot drop the currently open database")
                : new DbException(SqlStates.FeatureNotSupported, "the first database cannot be dropped", hint: "DROP SCHEMA ... CASCADE empties it");
        }

        if (drop.IsForced)
        {
            RequireNonePrepared(database);
            SqlSession[] others = SessionsIn(database);
            Array.ForEach(others, CheckMayEnd);
            Array.ForEach(others, other => other.End(new DbException(SqlStates.AdminShutdown, "terminating connection due to administrator command")));
        }

        await AwaitLeavingAsync(database).ConfigureAwait(false);
        await RunDdlAsync(drop, context => Done(tag, () => DatabaseDdl.Drop(context, drop.Name))).ConfigureAwait(false);

        // who has connected meanwhile is dismissed behind the commit
        transaction.HasUserChanges = true;
        return tag;
    }

    private void RequireAlone(string what)
    {
        if (transaction.InBlock || !isAlone)
        {
            throw new DbException(SqlStates.ActiveSqlTransaction, $"{what} cannot run inside a transaction block");
        }
    }

    private SqlSession[] SessionsIn(DatabaseDef database) => [.. engine.Sessions.Where(session => session.DatabaseOid == database.Oid)];

    /// <summary>55006 when sessions of this instance stay in the database.</summary>
    private async ValueTask AwaitLeavingAsync(DatabaseDef database)
    {
        RequireNonePrepared(database);
        SqlSession[] others = SessionsIn(database);
        try
        {
            await Task.WhenAll(others.Select(other => other.ended.Task)).WaitAsync(TimeToLeave, engine.Time, work.Token).ConfigureAwait(false);
        }
        catch (TimeoutException)
        {
            int left = Math.Max(1, others.Count(other => !other.ended.Task.IsCompleted));
            throw new DbException(
                SqlStates.ObjectInUse, $"database \"{database.Name}\" is being accessed by other users",
                left == 1 ? "There is 1 other session using the database." : $"There are {left} other sessions using the database.");
        }
    }
}
