using Picodata.Core;
using Picodata.Sql.Parsing;
using Picodata.Storage;

namespace Picodata.Sql.Commands;

/// <summary>CREATE, ALTER, DROP, ENABLE and DISABLE TRIGGER, and what changes of a table mean for its triggers.</summary>
internal static class TriggerDdl
{
    public static void Create(DdlContext context, CreateTriggerStatement statement)
    {
        if (statement.Kind.HasFlag(TriggerKind.Instead) && context.Find(statement.Table) is TableDef)
        {
            throw new DbException(SqlStates.WrongObjectType, $"\"{statement.Table.Name}\" is a table", "Tables cannot have INSTEAD OF triggers.");
        }

        TableDef table = Begin(context, statement.Table, AccessCommand.CreateTrigger);
        MemberVersions.Require(context.Transaction, CatalogKind.Trigger.Feature);
        if (table.View is not null)
        {
            CheckOfView(statement);
        }

        CheckKind(statement);
        string? when = statement.When is null ? null : CheckCondition(context, table, statement);
        StoredFunction function = FunctionOf(context, statement.Function);
        StoredTrigger? old = Find(table, statement.Name);
        if (old is not null && (!statement.OrReplace || old.Deferral is not null))
        {
            throw Duplicate(table, statement.Name);
        }

        if (old is not null)
        {
            Begin(context, statement.Table);
            DeleteCopies(context, table, InheritedTriggers.RequireOwn(table, old));
        }

        var trigger = new StoredTrigger
        {
            Id = old?.Id ?? NextId(context),
            Name = DdlContext.NewName(new ObjectName([statement.Name])),
            RelationOid = table.Oid,
            Kind = statement.Kind,
            Columns = ColumnsOf(table, statement.Columns),
            When = when,
            FunctionId = function.Id,
            Arguments = statement.Arguments,
            OldRows = statement.OldRows,
            NewRows = statement.NewRows,
            Deferral = statement.Deferral,
            Comment = old?.Comment,
        };
        Put(context, trigger);
        Audit(context, "create", "created", table, trigger);
    }

    public static void Rename(DdlContext context, RenameTriggerStatement statement)
    {
        TableDef table = Begin(context, statement.Table);
        StoredTrigger trigger = InheritedTriggers.RequireOwn(table, Get(table, statement.Name));
        string name = Find(table, statement.NewName) is null ? statement.NewName : throw Duplicate(table, statement.NewName);
        foreach (StoredTrigger renamed in InheritedTriggers.CopiesBelow(context, table, trigger).Append(trigger).ToArray())
        {
            Put(context, renamed with { Name = name });
        }

        context.AuditRename(CatalogKind.Trigger, trigger.Name, statement.NewName);
    }

    public static void Comment(DdlContext context, CommentStatement statement)
    {
        ObjectName name = statement.Name.Parts.Count > 1 ? new([.. statement.Name.Parts.SkipLast(1)]) : throw new DbException(SqlStates.SyntaxError, "the table of the trigger must be named");
        Put(context, Get(Begin(context, name), statement.Name.Name) with { Comment = statement.Text });
    }

    public static void Drop(DdlContext context, DropTriggerStatement statement)
    {
        if (statement.IfExists && context.Find(statement.Table) is not (TableDef or ViewDef))
        {
            context.Notice(SqlStates.SuccessfulCompletion, context.Find(statement.Table) is null ? $"relation \"{statement.Table}\" does not exist, skipping" : Skipping());
            return;
        }

        TableDef table = Begin(context, statement.Table);
        if (statement.IfExists && Find(table, statement.Name) is null)
        {
            context.Notice(SqlStates.SuccessfulCompletion, Skipping());
            return;
        }

        Delete(context, InheritedTriggers.RequireOwn(table, Get(table, statement.Name)));

        string Skipping() => $"trigger \"{statement.Name}\" for relation \"{statement.Table}\" does not exist, skipping";
    }

    /// <summary>ENABLE and DISABLE TRIGGER.</summary>
    public static void Switch(DdlContext context, TableDef table, AlterAction action)
    {
        (string? name, char firing) = action is SwitchTriggerAction one ? (one.Name, one.Firing) : (null, ((SwitchAllTriggersAction)action).IsEnabled ? 'O' : 'D');
        context.Gate.Require(AccessCommand.ChangeTriggers, table);
        IEnumerable<StoredTrigger> all = table.Triggers.Where(trigger => !trigger.IsInherited)
            .Concat(PartitionTriggers.Origins(table.IsInTree ? context.Catalog.PartitionOf(table) : null));
        foreach (StoredTrigger trigger in name is null ? all.ToArray() : [all.FirstOrDefault(one => one.Name == name) ?? Get(table, name)])
        {
            if (trigger.RelationOid == table.Oid)
            {
                DeleteCopies(context, table, trigger);
                Put(context, trigger with { Firing = firing });
            }
            else
            {
                context.Reload();
                InheritedTriggers.Switch(context, PartitionDdl.Now(context, table), trigger, firing);
            }

            Audit(context, "change", firing == 'D' ? "disabled" : "enabled", table, trigger);
        }
    }

    /// <summary>Writes a trigger. Its table gets a new version: nobody writes it by a plan that does not know the trigger.</summary>
    public static void Put(DdlContext context, StoredTrigger trigger)
    {
        Renew(context, trigger);
        context.Writer.Put(SystemSpaces.Schema, trigger.Key, trigger.ToRow());
    }

    public static void Delete(DdlContext context, StoredTrigger trigger)
    {
        TableDef table = DeleteRow(context, trigger);
        DeleteCopies(context, table, trigger);
        Audit(context, "drop", "dropped", table, trigger);
    }

    /// <summary>Deletes one stored trigger, and returns its table.</summary>
    public static TableDef DeleteRow(DdlContext context, StoredTrigger trigger)
    {
        TableDef table = Renew(context, trigger);
        context.Writer.Delete(SystemSpaces.Schema, trigger.Key);
        return table;
    }

    public static uint NextId(DdlContext context) =>
        context.NewId(IdRange.Triggers, catalog => catalog.StoredRoutines.Triggers.Select(other => other.Id));

    public static string Describe(CatalogSnapshot catalog, StoredTrigger trigger) =>
        $"trigger {trigger.Name} on {(catalog.FindRelation(trigger.RelationOid) is ViewDef ? "view" : "table")} {catalog.Written(catalog.FindRelation(trigger.RelationOid)!)}";

    // ---- the table is changed

    /// <summary>Drops what <see cref="DependentsOf"/> lists, and the triggers of a relation that goes as a whole.</summary>
    public static void DropDependents(DdlContext context, Relation relation, int? ordinal)
    {
        while (DependentsOf(context, relation, ordinal).FirstOrDefault() is { Drop: not null } first)
        {
            context.Notice(SqlStates.SuccessfulCompletion, $"drop cascades to {first.What}");
            first.Drop();
            context.Reload();
        }

        foreach (StoredTrigger trigger in ordinal is null ? context.Catalog.StoredRoutines.TriggersOf(relation.Oid) : [])
        {
            context.Writer.Delete(SystemSpaces.Schema, trigger.Key);
        }
    }

    /// <summary>The functions of a relation's row type, or the triggers that name one of its columns.</summary>
    public static IEnumerable<(string What, Action Drop)> DependentsOf(DdlContext context, Relation relation, int? ordinal) =>
        ordinal is { } column
            ? Using(context, relation, column).Select(trigger => (Describe(context.Catalog, trigger), (Action)(() => Delete(context, trigger))))
            : FunctionChanges.OfType(context, CompositeType.RowTypeOf(relation));

    /// <summary>0A000 when a trigger names a column whose type is to be another one.</summary>
    public static void CheckType(DdlContext context, TableDef table, int ordinal)
    {
        if (Using(context, table, ordinal).FirstOrDefault() is { } trigger)
        {
            throw new DbException(
                SqlStates.FeatureNotSupported, "cannot alter type of a column used in a trigger definition",
                $"{Describe(context.Catalog, trigger)} depends on column \"{table.Columns[ordinal].Name}\"");
        }
    }

    /// <summary>A column gets another name.</summary>
    public static void Follow(DdlContext context, TableDef table, int ordinal, string newName)
    {
        string name = table.Columns[ordinal].Name;
        foreach (StoredTrigger trigger in Using(context, table, ordinal))
        {
            StoredTrigger follows = trigger with
            {
                Columns = [.. trigger.Columns.Select(column => column == name ? newName : column)],
                When = trigger.When is null ? null : ColumnNames.Renamed(trigger.When, name, newName),
            };
            context.Writer.Put(SystemSpaces.Schema, follows.Key, follows.ToRow());
        }
    }

    private static IEnumerable<StoredTrigger> Using(DdlContext context, Relation table, int ordinal) =>
        context.Catalog.StoredRoutines.TriggersOf(table.Oid).Where(trigger => trigger.Columns.Contains(table.Columns[ordinal].Name)
            || (trigger.When is { } when && ColumnNames.In(SqlParser.ParseExpression(when)).Contains(table.Columns[ordinal].Name)));

    // ---- checks

    private static TableDef Begin(DdlContext context, ObjectName name, AccessCommand command = AccessCommand.ChangeTriggers)
    {
        context.LockCatalog();
        if (context.Find(name) is not ViewDef view)
        {
            return context.TableToChange(name, command);
        }

        context.Gate.Require(command, view);
        return ViewTriggers.TableOf(context.Catalog, view);
    }

    private static TableDef Renew(DdlContext context, StoredTrigger trigger)
    {
        if (context.Catalog.FindRelation(trigger.RelationOid) is ViewDef view)
        {
            return ViewTriggers.TableOf(context.Catalog, view);
        }

        var table = (TableDef)context.Catalog.FindRelation(trigger.RelationOid)!;
        context.Writer.LockTable(table.SpaceId, TableLockMode.Exclusive);
        context.PutTable(table, table.Name, table.Columns);
        return table;
    }

    private static void DeleteCopies(DdlContext context, TableDef table, StoredTrigger origin)
    {
        foreach (StoredTrigger copy in InheritedTriggers.CopiesBelow(context, table, origin).ToArray())
        {
            DeleteRow(context, copy);
        }
    }

    private static StoredTrigger? Find(TableDef table, string name) => table.Triggers.FirstOrDefault(trigger => trigger.Name == name);

    private static StoredTrigger Get(TableDef table, string name) =>
        Find(table, name) ?? throw new DbException(SqlStates.UndefinedObject, $"trigger \"{name}\" for table \"{table.Name}\" does not exist");

    private static DbException Duplicate(TableDef table, string name) => new(SqlStates.DuplicateObject, $"trigger \"{name}\" for relation \"{table.Name}\" already exists");

    private static void Audit(DdlContext context, string verb, string done, TableDef table, StoredTrigger trigger) =>
        context.Audit($"{verb}_{CatalogKind.Trigger.AuditName}", AuditSeverity.Medium, $"{done} trigger `{trigger.Name}` of table `{table.Name}`", ("name", trigger.Name), ("table", table.Name));

    private static StoredFunction FunctionOf(DdlContext context, ObjectName name)
    {
        StoredFunction? stored = FunctionChanges.Find(context, ObjectKind.Function, name, []);
        if (stored is null && name.Schema is null or "pg_catalog"
            && BuiltInRoutines.Triggers.FirstOrDefault(one => one.Name == name.Name) is { } builtIn)
        {
            MemberVersions.Require(context.Transaction, ClusterFeature.BuiltInTriggers);
            return builtIn;
        }

        StoredFunction function = stored ?? throw (Functions.PostgresNames.HasFunction(name.Name)
            ? new DbException(SqlStates.FeatureNotSupported, $"function {name} is not supported", position: name.Position)
            : new DbException(SqlStates.UndefinedFunction, $"function {name}() does not exist"));
        if (!context.State.Users.Holds(UserCatalog.Public, "execute", "routine", function.Id))
        {
            context.Gate.Require(AccessCommand.Call, function.AsObject);
        }

        return function.IsTrigger ? function : throw new DbException(SqlStates.InvalidObjectDefinition, $"function {name} must return type trigger");
    }

    private static string[] ColumnsOf(TableDef table, IReadOnlyList<Identifier> columns) =>
    [
        .. columns.Select((column, i) => table.FindColumn(column.Name) < 0
            ? throw new DbException(SqlStates.UndefinedColumn, $"column \"{column.Name}\" of relation \"{table.Name}\" does not exist")
            : columns.Take(i).Any(other => other.Name == column.Name) ? throw new DbException(SqlStates.DuplicateColumn, $"column \"{column.Name}\" specified more than once")
            : column.Name),
    ];

    private static void CheckOfView(CreateTriggerStatement trigger)
    {
        bool isInstead = trigger.Kind.HasFlag(TriggerKind.Instead), isOfRows = trigger.Kind.HasFlag(TriggerKind.Row);
        string? detail = isOfRows && !isInstead ? "Views cannot have row-level BEFORE or AFTER triggers."
            : trigger.Kind.HasFlag(TriggerKind.Truncate) ? "Views cannot have TRUNCATE triggers."
            : (trigger.OldRows ?? trigger.NewRows) is not null ? "Triggers on views cannot have transition tables."
            : null;
        if (detail is not null)
        {
            throw new DbException(SqlStates.WrongObjectType, $"\"{trigger.Table.Name}\" is a view", detail);
        }

        string? rule = !isOfRows ? "must be FOR EACH ROW" : trigger.When is not null ? "cannot have WHEN conditions" : trigger.Columns.Count > 0 ? "cannot have column lists" : null;
        if (isInstead && rule is not null)
        {
            throw new DbException(SqlStates.FeatureNotSupported, $"INSTEAD OF triggers {rule}");
        }
    }

    private static void CheckKind(CreateTriggerStatement trigger)
    {
        TriggerKind events = trigger.Kind & ~(TriggerKind.Row | TriggerKind.Before);
        (string State, string Message)? wrong = trigger switch
        {
            _ when trigger.Kind.HasFlag(TriggerKind.Row | TriggerKind.Truncate) => (SqlStates.FeatureNotSupported, "TRUNCATE FOR EACH ROW triggers are not supported"),
            { OrReplace: true, Deferral: not null } => (SqlStates.FeatureNotSupported, "CREATE OR REPLACE CONSTRAINT TRIGGER is not supported"),
            { OldRows: null, NewRows: null } => null,
            _ when trigger.Kind.HasFlag(TriggerKind.Before) => (SqlStates.InvalidObjectDefinition, "transition table name can only be specified for an AFTER trigger"),
            _ when events is not (TriggerKind.Insert or TriggerKind.Update or TriggerKind.Delete) || trigger.Columns.Count > 0 =>
                (SqlStates.FeatureNotSupported, "transition tables can only be specified for triggers with one of INSERT, UPDATE and DELETE, and no column list"),
            { NewRows: not null } when events == TriggerKind.Delete => (SqlStates.InvalidObjectDefinition, "NEW TABLE can only be specified for an INSERT or UPDATE trigger"),
            { OldRows: not null } when events == TriggerKind.Insert => (SqlStates.InvalidObjectDefinition, "OLD TABLE can only be specified for a DELETE or UPDATE trigger"),
            _ when trigger.OldRows == trigger.NewRows => (SqlStates.InvalidObjectDefinition, "OLD TABLE name and NEW TABLE name cannot be the same"),
            _ => null,
        };
        if (wrong is var (state, message))
        {
            throw new DbException(state, message);
        }
    }

    /// <summary>The condition as it is kept.</summary>
    private static string CheckCondition(DdlContext context, TableDef table, CreateTriggerStatement trigger)
    {
        BoundExpression condition;
        try
        {
            condition = context.Binder().BindTriggerCondition(trigger.When!, table);
        }
        catch (DbException error)
        {
            throw RoutineErrors.Within(error, null);
        }

        bool Reads(string row) => ExpressionRewriter.Any(condition, node => node is BoundColumn column && column.Range.Alias == row);
        string? wrong = !trigger.Kind.HasFlag(TriggerKind.Row) && (Reads("old") || Reads("new")) ? "statement trigger's WHEN condition cannot reference column values"
            : trigger.Kind.HasFlag(TriggerKind.Insert) && Reads("old") ? "INSERT trigger's WHEN condition cannot reference OLD values"
            : trigger.Kind.HasFlag(TriggerKind.Delete) && Reads("new") ? "DELETE trigger's WHEN condition cannot reference NEW values"
            : trigger.Kind.HasFlag(TriggerKind.Before)
                && ExpressionRewriter.Any(condition, node => node is BoundColumn { Range.Alias: "new" } column && table.Columns[column.Column].GeneratedText is not null)
                ? "BEFORE trigger's WHEN condition cannot reference NEW generated columns"
            : null;
        return Conditions.HasSubquery(condition) ? throw new DbException(SqlStates.FeatureNotSupported, "cannot use subquery in trigger WHEN condition")
            : wrong is not null ? throw new DbException(SqlStates.InvalidObjectDefinition, wrong)
            : context.Keep(trigger.When!);
    }
}
