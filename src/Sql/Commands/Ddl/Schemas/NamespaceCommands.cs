using Picodata.Core;
using Picodata.Sql.Execution;
using Picodata.Sql.Parsing;

namespace Picodata.Sql.Commands;

/// <summary>CREATE SCHEMA with its nested statements, and the commands on databases, which concern other sessions.</summary>
internal sealed class NamespaceCommands(
    IInstance instance, ISessionLogin login, ICommandTransaction transaction, SessionSettings settings, PendingNotices notices,
    IStatementRights rights, IStatementRunner runner, DdlRunner ddl)
{
    /// <summary>
    /// How long other sessions get to leave a database. A client that closes its connection does not wait for the server to notice.
    /// </summary>
    private static readonly TimeSpan TimeToLeave = TimeSpan.FromSeconds(5);

    /// <summary>
    /// Nested statements run as the schema's owner, with the schema first in the search path, and ordered so that they can refer to each
    /// other.
    /// </summary>
    public async ValueTask<string> CreateSchemaAsync(CreateSchemaStatement create, Func<Statement, ValueTask<UtilityResult>> run)
    {
        string owner = RoleWords.NameOf(create.Owner ?? "current_user", rights.Actor.Name, rights.Authorized.Name);
        string name = create.Name ?? owner;
        Statement[] elements = [.. create.Elements.Select(element => (Element: element, Rank: RankOf(element, name)))
            .OrderBy(one => one.Rank).Select(one => one.Element)];
        string tag = await ddl.RunAsync(create, "CREATE SCHEMA", context => SchemaDdl.Create(context, create)).ConfigureAwait(false);
        if (elements.Length == 0)
        {
            return tag;
        }

        // After an error, the rollback restores these settings.
        int mark = settings.Mark;
        string path = settings.Get(SessionPath.Setting);
        settings.Set(SessionPath.Setting, SettingLists.Join(SessionPath.Setting, [name, .. SessionPath.Split(path) ?? []]), isLocal: true);
        if (owner != rights.Actor.Name)
        {
            settings.Set(SessionIdentity.Role, owner, isLocal: true);
        }

        foreach (Statement element in elements)
        {
            await run(element).ConfigureAwait(false);
        }

        settings.RollbackTo(mark);
        return tag;
    }

    public ValueTask<string> CreateDatabaseAsync(CreateDatabaseStatement create) => ddl.RunAsync(create, context =>
    {
        transaction.RequireAlone("CREATE DATABASE");
        context.Gate.RequireCreateDatabase();
        DatabaseDdl.Create(context, create);
        return "CREATE DATABASE";
    });

    public async ValueTask<string> AlterDatabaseAsync(AlterDatabaseStatement alter)
    {
        if (alter.Action is RenameAction)
        {
            DatabaseDef database = transaction.Catalog.Catalog.Namespaces.Reached(alter.Name, transaction.Users)
                ?? throw Namespaces.NoDatabase(alter.Name);
            rights.Gate.Require(AccessCommand.Alter, AccessObject.Of(database));
            rights.Gate.RequireCreateDatabase();
            if (database.Oid == login.DatabaseOid || database.Oid == DatabaseDef.FirstOid)
            {
                throw new DbException(
                    SqlStates.FeatureNotSupported,
                    $"{(database.Oid == login.DatabaseOid ? "current" : "the first")} database cannot be renamed");
            }

            await AwaitLeavingAsync(database).ConfigureAwait(false);
        }

        return await ddl.RunAsync(alter, "ALTER DATABASE", context => DatabaseDdl.Alter(context, alter)).ConfigureAwait(false);
    }

    public async ValueTask<string> DropDatabaseAsync(DropDatabaseStatement drop)
    {
        const string tag = "DROP DATABASE";
        transaction.RequireAlone(tag);
        if (transaction.Catalog.Catalog.Namespaces.FindDatabase(drop.Name == "postgres" ? DatabaseDef.First.Name : drop.Name)
            is not { } database)
        {
            notices.Tell(drop.IfExists ? $"database \"{drop.Name}\" does not exist, skipping" : throw Namespaces.NoDatabase(drop.Name));
            return tag;
        }

        rights.Gate.Require(AccessCommand.Drop, AccessObject.Of(database));
        if (database.Oid == login.DatabaseOid || database.Oid == DatabaseDef.FirstOid)
        {
            throw database.Oid == login.DatabaseOid ? new DbException(SqlStates.ObjectInUse, "cannot drop the currently open database")
                : new DbException(
                    SqlStates.FeatureNotSupported, "the first database cannot be dropped", hint: "DROP SCHEMA ... CASCADE empties it");
        }

        if (drop.IsForced)
        {
            RequireNonePrepared(database);
            ISessionLogin[] others = SessionsIn(database);
            Array.ForEach(others, rights.CheckMayEnd);
            Array.ForEach(others,
                other => other.End(new DbException(SqlStates.AdminShutdown, "terminating connection due to administrator command")));
        }

        await AwaitLeavingAsync(database).ConfigureAwait(false);
        int told = notices.Count;
        await ddl.RunAsync(drop, tag, context => DatabaseDdl.Drop(context, drop.Name)).ConfigureAwait(false);

        // All its objects go, so it is no news that one has taken another with it.
        notices.Truncate(told);

        // A session that has connected in the meantime is ended after the commit.
        transaction.HasUserChanges = true;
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
            _ => throw new DbException(
                SqlStates.SyntaxError, "CREATE SCHEMA can contain only permanent tables, views, sequences, indexes, triggers and GRANT",
                position: element.Position),
        };
        return (made?.Schema ?? schema) == schema ? rank
            : throw new DbException(
                SqlStates.InvalidSchemaDefinition,
                $"CREATE specifies a schema ({made!.Schema}) different from the one being created ({schema})");
    }

    private ISessionLogin[] SessionsIn(DatabaseDef database) =>
        [.. instance.Sessions.Where(session => session.DatabaseOid == database.Oid)];

    /// <summary>55006 when sessions of this instance stay in the database.</summary>
    private async ValueTask AwaitLeavingAsync(DatabaseDef database)
    {
        RequireNonePrepared(database);
        ISessionLogin[] others = SessionsIn(database);
        try
        {
            await Task.WhenAll(others.Select(other => other.Closed))
                .WaitAsync(TimeToLeave, instance.Time, runner.Token).ConfigureAwait(false);
        }
        catch (TimeoutException)
        {
            int left = Math.Max(1, others.Count(other => !other.Closed.IsCompleted));
            throw new DbException(
                SqlStates.ObjectInUse, $"database \"{database.Name}\" is being accessed by other users",
                left == 1 ? "There is 1 other session using the database." : $"There are {left} other sessions using the database.");
        }
    }

    /// <summary>55006 while a transaction is prepared in the database.</summary>
    private void RequireNonePrepared(DatabaseDef database)
    {
        if (instance.Named.All.Count(named => named.Record.Database == database.Oid) is > 0 and var count)
        {
            throw new DbException(
                SqlStates.ObjectInUse, $"database \"{database.Name}\" is being accessed by other users",
                count == 1
                    ? "There is 1 prepared transaction using the database."
                    : $"There are {count} prepared transactions using the database.");
        }
    }
}
