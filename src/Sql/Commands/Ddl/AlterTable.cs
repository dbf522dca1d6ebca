using Picodata.Core;
using Picodata.Sql.Execution;
using Picodata.Sql.Parsing;
using Picodata.Sql.Types;
using Picodata.Storage;

namespace Picodata.Sql.Commands;

/// <summary>ALTER TABLE, and the RENAME, OWNER, SET SCHEMA of the other kinds. Every action sees the table as the one before left it.</summary>
internal sealed partial class AlterTable
{
    private readonly DdlContext context;
    private readonly ObjectName name;
    private TableDef table;

    private AlterTable(DdlContext context, ObjectName name, TableDef table)
    {
        this.context = context;
        this.name = name;
        this.table = table;
    }

    /// <summary>Runs all actions; gives the command tag.</summary>
    public static string Run(DdlContext context, AlterTableStatement statement)
    {
        string kind = statement.Kind.Word().ToUpperInvariant();
        context.LockCatalog();
        if (statement.Kind == ObjectKind.Index || (context.Find(statement.Name) is null && context.Catalog.FindIndex(statement.Name.Schema, statement.Name.Name) is not null))
        {
            AlterIndex.Run(context, statement);
            return "ALTER " + kind;
        }

        Relation? relation = context.Find(statement.Name);
        if (relation is null && statement.IfExists)
        {
            context.Notice(SqlStates.SuccessfulCompletion, $"relation \"{statement.Name}\" does not exist, skipping");
            return "ALTER " + kind;
        }

        MaterializedViewDdl.CheckAlter(relation, statement);
        context.Schema = relation is null ? context.Schema : context.Catalog.SchemaOf(relation);
        if (relation is not null && !context.Schema.IsSystem && statement.Actions.Any(action => action is RenameAction))
        {
            context.Gate.RequireNameIn(context.Schema, AccessClass.Table, isOfPicodata: true);
        }

        switch (relation)
        {
            case ViewDef view:
                AlterView(context, view, statement);
                break;
            case SequenceDef sequence:
                SequenceDdl.Alter(context, sequence, statement.Actions);
                break;
            default:
                TableDef table = context.TableToChange(statement.Name, CommandOf(statement.Actions));
                statement = statement with { Actions = ActionOrder.Of(table, statement.Actions) };
                var change = new AlterTable(context, statement.Name, table);
                change.CheckConversions(statement.Actions);
                if (!PartitionAlter.TryRun(context, table, statement))
                {
                    context.Writer.LockTable(table.SpaceId, TableLockMode.Exclusive);
                    change.Run(statement.Actions);
                }

                break;
        }

        return "ALTER " + kind;
    }

    /// <summary>Runs an action on one table as the catalog has it by now, and loads that anew. It takes no right on the table.</summary>
    public static void RunOn(DdlContext context, TableDef table, AlterAction action)
    {
        table = context.Catalog.FindTableBySpace(table.SpaceId)!;
        context.Schema = context.Catalog.SchemaOf(table);
        context.Writer.LockTable(table.SpaceId, TableLockMode.Exclusive);
        new AlterTable(context, new ObjectName([table.Schema, table.Name]), table).Run([action]);
    }

    /// <summary>23502 for a column that is to be NOT NULL.</summary>
    public static DbException HasNulls(TableDef table, string column) => new(SqlStates.NotNullViolation, $"column \"{column}\" of relation \"{table.Name}\" contains null values")
    {
        TableName = table.Name, ColumnName = column, SchemaName = table.Schema,
    };

    /// <summary>The right that all actions together take; those that take another ask for it themselves.</summary>
    private static AccessCommand CommandOf(IReadOnlyList<AlterAction> actions) =>
        actions.All(action => action is OwnerAction) ? AccessCommand.ChangeOwner
        : actions.All(action => action is RowSecurityAction) ? AccessCommand.ChangePolicies
        : actions.All(action => action is RenameAction) ? AccessCommand.Rename
        : AccessCommand.Alter;

    private static void AlterView(DdlContext context, ViewDef view, AlterTableStatement statement)
    {
        foreach (AlterAction action in statement.Actions)
        {
            context.Reload();
            view = (ViewDef)context.Catalog.FindRelation(view.Oid)!;
            switch (action)
            {
                case RenameAction rename:
                    context.Gate.Require(AccessCommand.Rename, view);
                    context.CheckFree(rename.NewName);
                    PolicyDdl.Follow(context, view, null, rename.NewName);
                    IReadOnlyList<(ViewDef, IReadOnlyList<NamedSource>)> readers = ViewDdl.Naming(context, view);
                    ViewDdl.Put(context, view.Oid - CatalogOids.View(0), rename.NewName, view.Owner, view.Text, view.Columns);
                    ViewDdl.Follow(context, readers, rename.NewName);
                    context.AuditRename(CatalogKind.View, view.Name, rename.NewName);
                    break;
                case RenameColumnAction rename:
                    ViewDdl.RenameColumn(context, view, rename);
                    break;
                case SetParametersAction set:
                    context.Gate.Require(AccessCommand.Replace, view);
                    ViewDdl.PutOptions(context, view, view.Options.With(set.Parameters, set.IsReset));
                    context.Audit(CatalogKind.View, "change", "changed", view.Name);
                    break;
                case OwnerAction owner:
                    ViewDdl.Put(context, view.Oid - CatalogOids.View(0), view.Name, context.NewOwner(owner, view), view.Text, view.Columns);
                    break;
                case SetSchemaAction schema:
                    context.Gate.Require(AccessCommand.Rename, view);
                    RelationMembers.Move(context, view, schema.Schema);
                    break;
                default:
                    throw new DbException(SqlStates.FeatureNotSupported, "this ALTER VIEW is not supported", position: action.Position);
            }
        }
    }

    private void Run(IReadOnlyList<AlterAction> actions)
    {
        (string, SqlType, bool)[] format = Format();
        TableDef before = table;
        if (!actions.All(action => action is RenameAction or RenameColumnAction or RenameConstraintAction))
        {
            KeyDependents.RequireNoneWaiting(context, table, "ALTER TABLE");
        }

        // a foreign key may rest on a unique one that the statement makes behind it
        foreach (AlterAction action in actions.OrderBy(action => action is AddConstraintAction { Constraint: TableForeignKey }))
        {
            if (NeedsNoLostKey(action))
            {
                ReplaceLostKey();
            }

            if (!TryRunOnForeignKey(action))
            {
                Run(action);
            }

            context.Reload();
            table = (TableDef)context.Catalog.FindRelation(table.Oid)!;
        }

        ReplaceLostKey();
        ProveConvertedKeys(before, actions);
        if (!format.SequenceEqual(Format()))
        {
            context.Audit("change_table_format", AuditSeverity.Medium, $"changed columns of table `{table.Name}`", ("name", table.Name));
        }

        (string, SqlType, bool)[] Format() => [.. table.Columns.Select(column => (column.Name, column.Type, column.IsNullable))];
    }

    private void Run(AlterAction action)
    {
        switch (action)
        {
            case AddColumnAction add:
                ViewMeanings.Keep(context, table, null, () => AddColumn(add));
                break;
            case DropColumnAction drop:
                DropColumn(drop);
                break;
            case RenameColumnAction rename:
                ViewMeanings.Keep(context, table, rename, () => RenameColumn(rename));
                break;
            case RenameAction rename:
                context.CheckFree(DdlContext.NewName(new ObjectName([rename.NewName])));
                context.CheckTableName(rename.NewName);
                PolicyDdl.Follow(context, table, null, rename.NewName);
                ViewDdl.Follow(context, ViewDdl.Naming(context, table), rename.NewName);
                context.PutTable(table, rename.NewName, table.Columns);
                context.AuditRename(CatalogKind.Table, table.Name, rename.NewName);
                break;
            case RenameConstraintAction rename:
                RenameConstraint(rename);
                break;
            case AddConstraintAction add:
                AddConstraint(add.Constraint);
                break;
            case DropConstraintAction drop:
                DropConstraint(drop);
                break;
            case AlterDefaultAction change:
                SetDefault(change);
                break;
            case AlterNotNullAction change:
                ChangeNotNull(Ordinal(change.Column), change.IsNotNull);
                break;
            case AlterTypeAction change:
                ChangeType(change);
                break;
            case AlterIdentityAction identity:
                ChangeIdentity(identity);
                break;
            case SwitchTriggerAction or SwitchAllTriggersAction:
                TriggerDdl.Switch(context, table, action);
                break;
            case RowSecurityAction security:
                PolicyDdl.Switch(context, table, security);
                break;
            case OwnerAction owner:
                context.PutPicoTable(table.SpaceId, table.Name, table.Distribution, table.Columns, context.NewOwner(owner, table), table.IsUnlogged);
                break;
            case SetSchemaAction schema:
                RelationMembers.Move(context, table, schema.Schema);
                break;
            default:
                RunRare(action);
                break;
        }
    }

    private int Ordinal(string column)
    {
        int ordinal = table.FindColumn(column);
        return ordinal >= 0 ? ordinal : throw new DbException(SqlStates.UndefinedColumn, $"column \"{column}\" of relation \"{table.Name}\" does not exist");
    }

    private ColumnDef[] Changed(int ordinal, Func<ColumnDef, ColumnDef> change)
    {
        ColumnDef[] columns = [.. table.Columns];
        columns[ordinal] = change(columns[ordinal]);
        return columns;
    }

    // ---- columns

    private void AddColumn(AddColumnAction add)
    {
        if (table.FindColumn(add.Column.Name) >= 0)
        {
            if (!add.IfNotExists)
            {
                throw new DbException(SqlStates.DuplicateColumn, $"column \"{add.Column.Name}\" of relation \"{table.Name}\" already exists", position: add.Column.Position);
            }

            context.Notice(SqlStates.DuplicateColumn, $"column \"{add.Column.Name}\" of relation \"{table.Name}\" already exists, skipping");
            return;
        }

        if (table.Columns.Count(one => !one.IsHidden) >= CreateTable.MostColumns || table.Columns.Count >= short.MaxValue)
        {
            throw new DbException(
                SqlStates.TooManyColumns, $"tables can have at most {CreateTable.MostColumns} columns, and {short.MaxValue} with the dropped ones");
        }

        ColumnDef column = CreateTable.Column(context, add.Column, KeyFields.PlaceOfNewColumn(context, table));
        DefaultConstraint? value = add.Column.Constraints.OfType<DefaultConstraint>().FirstOrDefault();
        IdentityConstraint? identity = add.Column.Constraints.OfType<IdentityConstraint>().FirstOrDefault();
        bool isSerial = CreateTable.IsSerial(add.Column.Type!) || identity is not null;
        bool isNotNull = isSerial || add.Column.Constraints.Any(constraint => constraint is NotNullConstraint { IsNotNull: true } or PrimaryKeyConstraint);
        column = column with { DefaultText = context.Keep(value?.Text), GeneratedText = context.Keep(add.Column.Constraints.OfType<GeneratedConstraint>().FirstOrDefault()?.Text) };
        if (value is not null)
        {
            ColumnRules.CheckDefault(context, column, value.Value);
        }

        if (isSerial)
        {
            column = WithSequence(column, identity?.Options ?? SequenceOptions.None) with { Identity = identity is null ? IdentityKind.None : identity.IsAlways ? IdentityKind.Always : IdentityKind.ByDefault };
        }

        bool isFilled = false;
        if (!isSerial && MissingValues.TryCompute(context, table, column, out MissingValue? missing))
        {
            (column, isFilled) = (column with { Missing = missing, IsNullable = !isNotNull || missing is null }, true);
        }

        KeyFields.PutColumn(context, table, column);
        if (!isFilled && ((column.DefaultText ?? column.GeneratedText) is not null || column.Domain is { IsArray: false }))
        {
            Reload();
            TableRewrite.Fill(context, table, column.Ordinal, DdlExecution.OfStatement(context));
        }

        if (isNotNull)
        {
            Reload();
            SetNotNull(column.Ordinal, true);
        }

        foreach (ColumnConstraint constraint in add.Column.Constraints.OrderBy(constraint => constraint is ReferencesConstraint))
        {
            Reload();
            AddColumnConstraint(constraint, column);
        }
    }

    private void Reload()
    {
        context.Reload();
        table = (TableDef)context.Catalog.FindRelation(table.Oid)!;
    }

    private void AddColumnConstraint(ColumnConstraint constraint, ColumnDef column)
    {
        IndexItem[] item = [new IndexItem(column.Name, null, false, NullsOrder.Default)];
        switch (constraint)
        {
            case PrimaryKeyConstraint key:
                AddConstraint(new TablePrimaryKey(item, key.Clauses) { Name = constraint.Name });
                break;
            case UniqueConstraint unique:
                AddConstraint(new TableUnique(item, unique.Clauses) { Name = constraint.Name });
                break;
            case CheckConstraint check:
                AddConstraint(new TableCheck(check.Condition, check.Text) { Name = constraint.Name });
                break;
            case ReferencesConstraint references:
                AddConstraint(ForeignKeyDdl.OfColumn(column.Name, references));
                break;
        }
    }

    private ColumnDef WithSequence(ColumnDef column, SequenceOptions options)
    {
        string sequenceName = context.FreeName(options.Name ?? $"{table.Name}_{column.Name}_seq", [], table.Name);
        SequenceDdl.Write(context, SequenceDdl.Make(SequenceDdl.NextId(context), sequenceName, context.User.Id, options), table.SpaceId, column.Ordinal);
        return column with { DefaultText = SequenceDefaults.NextValueText(sequenceName, table.Schema) };
    }

    private void DropColumn(DropColumnAction drop)
    {
        StackGuard.Check();
        int ordinal = table.FindColumn(drop.Column);
        if (ordinal < 0)
        {
            if (!drop.IfExists)
            {
                throw new DbException(SqlStates.UndefinedColumn, $"column \"{drop.Column}\" of relation \"{table.Name}\" does not exist", position: drop.Position);
            }

            context.Notice(SqlStates.SuccessfulCompletion, $"column \"{drop.Column}\" of relation \"{table.Name}\" does not exist, skipping");
            return;
        }

        StopDistributingBy(ordinal);
        if (table.Columns[ordinal].IsHidden || (table.PrimaryIndex!.Ordinals.Contains(ordinal) && table.Distribution.Columns.Contains(ordinal) && !IsDistributedByKey))
        {
            throw new DbException(SqlStates.FeatureNotSupported, $"column \"{drop.Column}\" cannot be dropped: it is used to identify and distribute rows", position: drop.Position);
        }

        DropGeneratedFrom(drop);
        KeyDependents.DropOfColumn(context, table, ordinal, drop.IsCascade);
        DropDdl.DropDependents(context, table, drop.IsCascade, "table", ordinal);
        if (table.PrimaryIndex!.Ordinals.Contains(ordinal))
        {
            Reload();
            DropPrimaryKey(drop.IsCascade);
            ReplaceLostKey();
        }

        foreach (TableIndex index in table.AllIndexes.Where(index => !index.IsPrimary && index.Uses(table.Columns[ordinal])))
        {
            DropDdl.Delete(context, table, index);
            context.Reload();
        }

        DropSequencesOf(ordinal, drop.IsCascade);
        TableExtras extras = context.State.ExtrasOf(table.SpaceId);
        CheckDef[] checks = [.. extras.Checks.Where(check => !Names(check.Text, drop.Column))];
        if (checks.Length != extras.Checks.Count)
        {
            context.PutExtras(table.SpaceId, extras with { Checks = checks });
        }

        MoveComment(drop.Column, null);
        context.DeletePrivileges("table", table.SpaceId, ordinal + 1);

        // the field stays in the rows, out of sight, as in PostgreSQL: nothing is rewritten
        string dropped = $"{ColumnDef.DroppedPrefix}{ordinal + 1}........";
        context.PutTable(table, table.Name, Changed(ordinal, column => column with
        {
            Name = dropped, IsHidden = true, IsNullable = true, DefaultText = null, GeneratedText = null, Identity = IdentityKind.None, FieldType = FieldType.Any,
            Missing = null,
        }));
    }

    private static bool Names(string expression, string column) => ColumnNames.In(SqlParser.ParseExpression(expression)).Contains(column);

    private void RenameColumn(RenameColumnAction rename)
    {
        int ordinal = Ordinal(rename.Column);
        if (table.FindColumn(rename.NewName) >= 0)
        {
            throw new DbException(SqlStates.DuplicateColumn, $"column \"{rename.NewName}\" of relation \"{table.Name}\" already exists");
        }

        TableExtras extras = context.State.ExtrasOf(table.SpaceId);
        if (extras.Checks.Any(check => Names(check.Text, rename.Column)))
        {
            context.PutExtras(table.SpaceId, extras with { Checks = [.. extras.Checks.Select(check => check with { Text = ColumnNames.Renamed(check.Text, rename.Column, rename.NewName) })] });
        }

        TriggerDdl.Follow(context, table, ordinal, rename.NewName);
        PolicyDdl.Follow(context, table, ordinal, rename.NewName);
        MoveComment(rename.Column, rename.NewName);
        context.PutTable(table, table.Name, Array.ConvertAll(
            Changed(ordinal, column => column with { Name = rename.NewName }),
            column => column.GeneratedText is { } text ? column with { GeneratedText = ColumnNames.Renamed(text, rename.Column, rename.NewName) } : column));
        IndexDefinitions.Follow(context, table, text => ColumnNames.Renamed(text, rename.Column, rename.NewName));
        if (table.PartitionKey is { IsComputed: true } key)
        {
            context.Reload();
            context.PutExtras(table.SpaceId, context.State.ExtrasOf(table.SpaceId) with { PartitionKey = key.WithTexts(text => ColumnNames.Renamed(text, rename.Column, rename.NewName)) });
        }
    }

    private void SetDefault(AlterDefaultAction change)
    {
        int ordinal = Ordinal(change.Column);
        if (table.Columns[ordinal].IsHidden)
        {
            throw Refusal(SqlStates.FeatureNotSupported, change.Column, "is a system column", "its default cannot be changed");
        }

        if (table.Columns[ordinal] is { Identity: not IdentityKind.None } or { GeneratedText: not null })
        {
            throw Refusal(SqlStates.SyntaxError, change.Column, "is an identity or generated column", "use DROP IDENTITY or DROP EXPRESSION first");
        }

        if (change.Value is not null)
        {
            ColumnRules.CheckDefault(context, table.Columns[ordinal], change.Value);
        }

        context.PutTable(table, table.Name, Changed(ordinal, column => column with { DefaultText = context.Keep(change.Text) }));
    }

    private void SetNotNull(int ordinal, bool isNotNull)
    {
        ColumnDef column = table.Columns[ordinal];
        if (column.IsNullable != isNotNull)
        {
            return;
        }

        if (!isNotNull && column.Identity != IdentityKind.None)
        {
            throw Refusal(SqlStates.SyntaxError, column.Name, "is an identity column");
        }

        if (!isNotNull && table.PrimaryIndex!.Parts.Any(part => part.Ordinal == ordinal))
        {
            throw new DbException(SqlStates.InvalidTableDefinition, $"column \"{column.Name}\" is in a primary key");
        }

        SpreadRows? spread = isNotNull ? RowsInPlace.Open(context, table) : null;
        if (isNotNull)
        {
            CheckNoNulls(ordinal);
        }

        ColumnDef[] columns = Changed(ordinal, old => old with { IsNullable = !isNotNull });
        context.PutTable(table, table.Name, columns);
        foreach (TableIndex index in table.Indexes.Where(index => !index.IsPrimary && index.Parts.Any(part => part.Ordinal == ordinal)))
        {
            context.PutIndex(index, index.Name, columns);
        }

        try
        {
            spread?.Transaction.TryDefinition(table.Spread!);
        }
        catch (DbException misfit) when (misfit.SqlState == SqlStates.NotNullViolation)
        {
            throw HasNulls(table, column.Name);
        }
    }

    /// <summary>Looks at the home's own rows.</summary>
    private void CheckNoNulls(int ordinal)
    {
        using IndexCursor cursor = context.Transaction.OpenCursor(table.SpaceId, 0, KeyRange.All, false);
        while (cursor.MoveNext())
        {
            context.Evaluation.ThrowIfCancelled();
            if (new Storage.Files.MsgPackReader(table.Columns[ordinal].FieldIn(cursor.Current)).NextIsNil)
            {
                throw HasNulls(table, table.Columns[ordinal].Name);
            }
        }
    }

    private void ChangeType(AlterTypeAction change)
    {
        int ordinal = Ordinal(change.Column);
        (SqlType declared, int modifier) = ColumnTypes.Of(context, change.Type);
        SqlType type = DomainType.BaseOf(declared);
        ColumnDef old = table.Columns[ordinal];
        change = WithoutNeedlessUsing(change, old, type, modifier);
        TableIndex[] dropped = [];
        if (NarrowIntegers.Wide(type) != NarrowIntegers.Wide(old.Type) || modifier != old.TypeModifier || change.Using is not null)
        {
            CheckConversion(old, change, type);
            dropped = DropIndexesForType(old, type);
            ConvertColumn(change, ordinal, NarrowIntegers.Wide(type), modifier);
            if (old.GeneratedText is not null && !(change.Using is null && ColumnTypes.IsWider(old, type, modifier)))
            {
                TableRewrite.Fill(context, table, ordinal, CodeOwner.Of(table));
                Reload();
            }
        }

        if (type != table.Columns[ordinal].Type && !old.IsForeign)
        {
            ColumnTypes.ChangeWidth(context, table, ordinal, type);
        }

        foreach (TableIndex index in dropped)
        {
            Reload();
            IndexDefinitions.Restore(context, table, index);
        }

        ChangeDomain(ordinal, declared);
        if (Math.Max(change.Type.ArrayDimensions, 1) is var dimensions && dimensions != old.Dimensions)
        {
            Reload();
            context.PutTable(table, table.Name, Changed(ordinal, column => column with { Dimensions = dimensions }));
        }

        if (CollationDdl.OfColumn(context, change.Collation, declared, change.Position) is var collation && collation != old.Collation)
        {
            Reload();
            CollationDdl.Change(context, table, ordinal, collation);
        }
    }

    private void ConvertColumn(AlterTypeAction change, int ordinal, SqlType type, int modifier)
    {
        StackGuard.Check();
        ColumnDef old = table.Columns[ordinal];
        bool isSameForm = change.Using is null && ColumnTypes.KeepsValues(context, table, ordinal, type, modifier);
        TableIndex[] indexes = isSameForm ? [] : [.. table.Indexes.Where(index => index.Parts.Any(part => part.Ordinal == ordinal))];
        if (indexes.Any(index => index.IsPrimary) && table.PrimaryKeyName is not null && (IsDistributedByKey || !table.Distribution.Columns.Contains(ordinal)))
        {
            ConvertKeyColumn(() => ConvertColumn(change, ordinal, type, modifier));
            return;
        }

        if (indexes.Any(index => index.IsPrimary) || table.Distribution.Columns.Contains(ordinal) && !isSameForm)
        {
            throw new DbException(SqlStates.FeatureNotSupported, $"the type of column \"{old.Name}\" cannot be changed: it is used to identify and distribute rows", hint: "Make a new table with CREATE TABLE, and fill it with INSERT ... SELECT.");
        }

        if (!(isSameForm && type == old.Type) && ViewDdl.Using(context, table, ordinal).FirstOrDefault() is { } reader)
        {
            throw new DbException(SqlStates.FeatureNotSupported, "cannot alter type of a column used by a view or rule", $"view {reader.Name} depends on column \"{old.Name}\"");
        }

        PolicyDdl.CheckType(context, table, ordinal);
        TriggerDdl.CheckType(context, table, ordinal);
        CheckDefault(old, type);
        if (!isSameForm)
        {
            // an index orders values of one type: it goes, and comes back for the new ones
            Array.ForEach(indexes, index => context.DeleteIndex(table.SpaceId, index.Storage.Id));
            Reload();
            new ColumnConversion(context, table, table.Columns[ordinal], type, modifier).Run(change.Using);
            Reload();
        }

        ColumnDef[] columns = Changed(ordinal, column => column with
        {
            Type = type, Domain = null, FieldType = ColumnCodec.FormatType(type), TypeModifier = modifier,
            Missing = isSameForm ? column.Missing : null,
        });
        context.PutTable(table, table.Name, columns);
        Array.ForEach(indexes, index => Rebuild(index, columns));
        Reload();
        if (Array.Exists(indexes, index => index.IsUnique))
        {
            RowsInPlace.Open(context, table)?.Transaction.TryDefinition(table.Spread!);
        }

        foreach (CheckDef check in context.State.ExtrasOf(table.SpaceId).Checks.Where(check => !check.IsNotValid && Names(check.Text, old.Name)))
        {
            try
            {
                TableRewrite.CheckRows(context, table, check.Name, SqlParser.ParseExpression(check.Text), CodeOwner.Of(table));
            }
            catch (DbException misfit) when (misfit.Position > 0)
            {
                // the position is one in the constraint's text
                throw new DbException(misfit.SqlState, misfit.Message, $"Check constraint \"{check.Name}\" is ({check.Text}).", misfit.Hint, cause: misfit);
            }
        }
    }

    private void CheckDefault(ColumnDef column, SqlType type)
    {
        try
        {
            _ = column.DefaultText is null ? null : context.BinderOfTexts().BindConstantExpression(SqlParser.ParseExpression(column.DefaultText), type);
        }
        catch (DbException misfit) when (misfit.SqlState is SqlStates.CannotCoerce or SqlStates.DatatypeMismatch or SqlStates.InvalidTextRepresentation)
        {
            throw new DbException(
                SqlStates.DatatypeMismatch, $"default for column \"{column.Name}\" cannot be cast automatically to type {Sql.TypeNames.Display(type)}", misfit.Message,
                "Drop the default, change the type, and set a new one.", cause: misfit);
        }
    }

    private void ChangeIdentity(AlterIdentityAction change)
    {
        int ordinal = Ordinal(change.Column);
        ColumnDef column = table.Columns[ordinal];
        if (!change.IsDrop)
        {
            if (column.IsNullable)
            {
                throw new DbException(SqlStates.ObjectNotInPrerequisiteState, $"column \"{column.Name}\" of relation \"{table.Name}\" must be declared NOT NULL before identity can be added");
            }

            ColumnRules.CheckIdentityType(column.Type);
            if ((column.DefaultText ?? column.GeneratedText) is not null)
            {
                throw Refusal(SqlStates.ObjectNotInPrerequisiteState, column.Name, column.Identity == IdentityKind.None ? "already has a default value" : "is already an identity column");
            }

            ColumnDef filled = WithSequence(column, change.Options!) with { Identity = change.IsAlways ? IdentityKind.Always : IdentityKind.ByDefault };
            context.PutTable(table, table.Name, Changed(ordinal, _ => filled));
            return;
        }

        if (column.Identity == IdentityKind.None)
        {
            Skip(change.IfExists, column.Name, "is not an identity column");
            return;
        }

        DropSequencesOf(ordinal, isCascade: false);
        context.PutTable(table, table.Name, Changed(ordinal, old => old with { Identity = IdentityKind.None, DefaultText = null }));
    }

    /// <summary>Drops the sequences that a column owns. The caller removes the column's default, also in the partitions.</summary>
    private void DropSequencesOf(int ordinal, bool isCascade)
    {
        string name = table.Columns[ordinal].Name;
        SequenceDef[] owned = [.. DropDdl.OwnedBy(context, table).Where(sequence => sequence.OwnerColumnNumber == ordinal + 1)];
        foreach (SequenceDef sequence in owned)
        {
            SequenceDependents.Drop(context, sequence, isCascade, losesDefault: (other, column) =>
                column.Name == name && (other.Oid == table.Oid || PartitionDdl.IsBelowOneOf(context, other, [table])));
            Reload();
        }

        Array.ForEach(owned, sequence => SequenceDdl.Delete(context, sequence));
    }

    // ---- constraints

    private void AddConstraint(TableConstraint constraint)
    {
        if (constraint.Name is { } chosen && chosen != table.PrimaryKeyName && ClientView.HasConstraint(table, chosen))
        {
            throw new DbException(SqlStates.DuplicateObject, $"constraint \"{chosen}\" for relation \"{table.Name}\" already exists", position: constraint.Position);
        }

        switch (constraint)
        {
            case TablePrimaryKey key:
                AddPrimaryKey(key);
                break;
            case TableUnique unique:
                IndexDdl.AddConstraint(context, table, unique);
                break;
            case TableExclusion exclusion:
                ExclusionDdl.Add(context, table, exclusion);
                break;
            case TableUsingIndex existing:
                AddUsingIndex(existing);
                break;
            case TableCheck check:
                AddCheck(check);
                break;
            default:
                ForeignKeyDdl.Add(context, table.SpaceId, (TableForeignKey)constraint, isNew: false);
                break;
        }
    }

    private void AddCheck(TableCheck check)
    {
        TableExtras extras = context.State.ExtrasOf(table.SpaceId);
        string stem = GeneratedNames.OfCheck(context, table.Name, check.Condition, writtenAt: null);
        string constraint = check.Name ?? GeneratedNames.Fit(context, table.Name, stem);
        for (int i = 1; extras.Checks.Any(other => other.Name == constraint); i++)
        {
            constraint = GeneratedNames.Fit(context, table.Name, $"{stem}{i}");
        }

        string text = context.Keep(check.Text);
        TableRewrite.CheckRows(context, table, constraint, text == check.Text ? check.Condition : SqlParser.ParseExpression(text), DdlExecution.OfStatement(context), readsRows: !check.IsNotValid);
        context.PutExtras(table.SpaceId, extras with { Checks = [.. extras.Checks, new CheckDef(constraint, text, check.IsNotValid)] });
        context.PutTable(table, table.Name, table.Columns); // a new version: nobody writes by a plan that does not know the check
    }

    private void DropConstraint(DropConstraintAction drop)
    {
        TableExtras extras = context.State.ExtrasOf(table.SpaceId);
        if (extras.Checks.Any(check => check.Name == drop.Constraint))
        {
            context.PutExtras(table.SpaceId, extras with { Checks = [.. extras.Checks.Where(check => check.Name != drop.Constraint)] });
            return;
        }

        if (table.PrimaryKeyName == drop.Constraint)
        {
            DropPrimaryKey(drop.IsCascade);
            return;
        }

        if (table.Indexes.FirstOrDefault(index => index.IsConstraint && index.Name == drop.Constraint) is { } unique)
        {
            KeyDependents.DropOfIndex(context, table, unique, drop.IsCascade);
            DropDdl.Delete(context, table, unique);
            return;
        }

        if (!drop.IfExists)
        {
            throw new DbException(SqlStates.UndefinedObject, $"constraint \"{drop.Constraint}\" of relation \"{name.Name}\" does not exist", position: drop.Position);
        }

        context.Notice(SqlStates.SuccessfulCompletion, $"constraint \"{drop.Constraint}\" of relation \"{name.Name}\" does not exist, skipping");
    }

    private void RenameConstraint(RenameConstraintAction rename)
    {
        TableExtras extras = context.State.ExtrasOf(table.SpaceId);
        if (extras.Checks.Any(check => check.Name == rename.Constraint))
        {
            context.PutExtras(table.SpaceId, extras with { Checks = [.. extras.Checks.Select(check => check.Name == rename.Constraint ? check with { Name = rename.NewName } : check)] });
            return;
        }

        TableIndex index = table.Indexes.FirstOrDefault(candidate => candidate.Name == rename.Constraint && (candidate.IsConstraint || candidate.IsPrimary))
            ?? throw new DbException(SqlStates.UndefinedObject, $"constraint \"{rename.Constraint}\" for table \"{table.Name}\" does not exist", position: rename.Position);
        AlterIndex.Rename(context, table, index, rename.NewName);
    }
}
