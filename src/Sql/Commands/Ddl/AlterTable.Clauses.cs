using Picodata.Core;
using Picodata.Sql.Parsing;

namespace Picodata.Sql.Commands;

// Identity and generated columns, constraints that are there already, and how the table is kept.
internal sealed partial class AlterTable
{
    private void RunRare(AlterAction action)
    {
        switch (action)
        {
            case SetIdentityAction set:
                SetIdentity(set);
                break;
            case DropExpressionAction drop when table.Columns[Ordinal(drop.Column)].GeneratedText is null:
                Skip(drop.IfExists, drop.Column, "is not a stored generated column");
                break;
            case DropExpressionAction drop:
                context.PutTable(table, table.Name, Changed(Ordinal(drop.Column), column => column with { GeneratedText = null }));
                break;
            case ValidateConstraintAction validate:
                Validate(validate);
                break;
            case SetLoggedAction { IsLogged: true } when table.IsUnlogged:
                throw new DbException(SqlStates.FeatureNotSupported, "SET LOGGED is not supported", hint: "copy the rows into a table made by CREATE TABLE (LIKE ... INCLUDING ALL)");
            case SetLoggedAction { IsLogged: false } when !table.IsUnlogged:
                context.Notice(SqlStates.SuccessfulCompletion, "SET UNLOGGED has no effect here: the table stays logged");
                break;
            case SetParametersAction set:
                StorageParameters.CheckTable(set.IsReset ? [] : set.Parameters);
                context.Notice(SqlStates.SuccessfulCompletion, UnusedClauses.Notices[UnusedClause.Storage]);
                break;
            case MarkAction mark:
                TableMarkDdl.Put(context, table, mark);
                break;
            case IgnoredAction { Column: { } column }:
                _ = Ordinal(column);
                break;
        }
    }

    private DbException Refusal(string state, string column, string what, string? hint = null) =>
        new(state, $"column \"{column}\" of relation \"{table.Name}\" {what}", hint: hint);

    /// <summary>A notice with IF EXISTS, else 55000.</summary>
    private void Skip(bool ifExists, string column, string what)
    {
        DbException refusal = Refusal(SqlStates.ObjectNotInPrerequisiteState, column, what);
        context.Notice(SqlStates.SuccessfulCompletion, ifExists ? $"{refusal.Message}, skipping" : throw refusal);
    }

    private void SetIdentity(SetIdentityAction set)
    {
        ColumnDef column = table.Columns[Ordinal(set.Column)];
        if (column.Identity == IdentityKind.None || DropDdl.OwnedBy(context, table).FirstOrDefault(own => SequenceDefaults.Fills(own, column)) is not { } sequence)
        {
            throw Refusal(SqlStates.ObjectNotInPrerequisiteState, column.Name, "is not an identity column");
        }

        if (set.Options != SequenceOptions.None)
        {
            SequenceDdl.Change(context, sequence, set.Options);
        }

        if (set.IsAlways is { } isAlways)
        {
            context.PutTable(table, table.Name, Changed(column.Ordinal, old => old with { Identity = isAlways ? IdentityKind.Always : IdentityKind.ByDefault }));
        }
    }

    private ColumnDef[] GeneratedFrom(string column) => [.. table.Columns.Where(other => other.GeneratedText is { } text && Names(text, column))];

    private void DropGeneratedFrom(DropColumnAction drop)
    {
        foreach (ColumnDef generated in GeneratedFrom(drop.Column))
        {
            if (!drop.IsCascade)
            {
                throw Refusal(SqlStates.DependentObjectsStillExist, drop.Column, $"is used by generated column \"{generated.Name}\"", "use CASCADE to drop that column too");
            }

            DropColumn(drop with { Column = generated.Name });
            Reload();
        }
    }

    /// <summary>In PostgreSQL every USING sees the old row. Here columns are converted one after the other.</summary>
    private void CheckConversions(IReadOnlyList<AlterAction> actions)
    {
        var converted = new HashSet<string>(StringComparer.Ordinal);
        foreach (AlterTypeAction change in actions.OfType<AlterTypeAction>().Where(change => change.Using is not null))
        {
            if (ColumnNames.In(change.Using!).FirstOrDefault(converted.Contains) is { } column)
            {
                throw Refusal(
                    SqlStates.FeatureNotSupported, column, "is converted before another USING reads it, which is not supported",
                    "convert it last, or keep its old values in a new column first");
            }

            converted.Add(change.Column);
        }
    }

    private void CheckConversion(ColumnDef column, AlterTypeAction change, SqlType type)
    {
        if (change.Using is null && (type.IsUserDefined || column.Type.IsUserDefined)
            && !StoredCastBinder.CanCast(context.Catalog, column.Type, type, Functions.CastContext.Assignment))
        {
            throw new DbException(
                SqlStates.DatatypeMismatch, $"column \"{column.Name}\" cannot be cast automatically to type {type.DisplayName}",
                hint: $"You might need to specify \"USING {Identifiers.Quote(column.Name)}::{type.DisplayName}\".");
        }

        if (column.Identity != IdentityKind.None)
        {
            ColumnRules.CheckIdentityType(type);
        }

        if (GeneratedFrom(column.Name) is [var generated, ..])
        {
            throw Refusal(SqlStates.FeatureNotSupported, column.Name, $"cannot change its type: it is used by generated column \"{generated.Name}\"");
        }

        if (column.GeneratedText is not null && change.Using is not null)
        {
            throw Refusal(SqlStates.InvalidColumnDefinition, column.Name, "is a generated column: change its type without USING");
        }
    }

    /// <summary>Drops the indexes whose expressions, or whether they can be built at all, depend on the column's type. Gives what they were.</summary>
    private TableIndex[] DropIndexesForType(ColumnDef column, SqlType type)
    {
        bool isImaged = KeyImages.IsNeeded(column.Type) || KeyImages.IsNeeded(type);
        TableIndex[] indexes =
        [
            .. table.AllIndexes.Where(index =>
                !index.IsBuilt || index.IsExclusion || (isImaged && index is { IsUnique: true, IsPrimary: false })
                    ? index.Uses(column)
                    : index.Definition.Reads(column.Name)),
        ];
        foreach (TableIndex index in indexes)
        {
            DropDdl.Delete(context, table, index);
            Reload();
        }

        return indexes;
    }

    /// <summary>Makes an index again over converted values. A deferrable one is made unique first, which checks them.</summary>
    private void Rebuild(TableIndex index, ColumnDef[] columns)
    {
        if (index.IsDeferrable)
        {
            context.PutIndex(table.SpaceId, index.Storage.Id, index.Name, true, index.Parts, columns, index.Storage.NullsAreEqual);
            context.DeleteIndex(table.SpaceId, index.Storage.Id);
        }

        context.PutIndex(index, index.Name, columns);
    }

    /// <summary>Comments are kept by the column's name.</summary>
    /// <param name="newName">Null when the column is dropped.</param>
    private void MoveComment(string column, string? newName)
    {
        var comments = context.State.ExtrasOf(table.SpaceId).ColumnComments.ToDictionary();
        if (!comments.Remove(column, out string? text))
        {
            return;
        }

        if (newName is not null)
        {
            comments[newName] = text;
        }

        context.Reload();
        context.PutExtras(table.SpaceId, context.State.ExtrasOf(table.SpaceId) with { ColumnComments = comments });
    }

    private void Validate(ValidateConstraintAction validate)
    {
        CheckDef check = table.Checks.FirstOrDefault(one => one.Name == validate.Constraint)
            ?? throw new DbException(SqlStates.UndefinedObject, $"check constraint \"{validate.Constraint}\" of relation \"{table.Name}\" does not exist");
        if (check.IsNotValid)
        {
            TableRewrite.CheckRows(context, table, check.Name, SqlParser.ParseExpression(check.Text), CodeOwner.Of(table));
            CheckDef[] checks = [.. table.Checks.Select(one => one == check ? one with { IsNotValid = false } : one)];
            context.PutExtras(table.SpaceId, context.State.ExtrasOf(table.SpaceId) with { Checks = checks });
        }
    }

    /// <summary>The index gives way to a constraint over the same columns.</summary>
    private void AddUsingIndex(TableUsingIndex existing)
    {
        StackGuard.Check();
        TableIndex index = table.AllIndexes.FirstOrDefault(one => one.Name == existing.Index)
            ?? throw new DbException(SqlStates.UndefinedObject, $"index \"{existing.Index}\" does not exist", position: existing.Position);
        if (index.IsPrimary || index.IsConstraint)
        {
            throw new DbException(SqlStates.ObjectNotInPrerequisiteState, $"index \"{index.Name}\" is already associated with a constraint");
        }

        if (!index.IsUnique || !index.IsUsable)
        {
            throw new DbException(SqlStates.WrongObjectType, $"\"{index.Name}\" is not a unique index");
        }

        if (index.Expressions is not null)
        {
            throw new DbException(
                SqlStates.WrongObjectType, index.IsPartial ? $"\"{index.Name}\" is a partial index" : $"index \"{index.Name}\" contains expressions",
                "Cannot create a primary key or unique constraint using such an index.", position: existing.Position);
        }

        IndexItem[] items = IndexDdl.ItemsOf(table, index);
        KeyClauses clauses = IndexDdl.ClausesOf(table, index) with { Deferral = existing.Deferral };
        DropDdl.Delete(context, table, index);
        Reload();
        TableConstraint constraint = existing.IsPrimary ? new TablePrimaryKey(items, clauses) : new TableUnique(items, clauses);
        AddConstraint(constraint with { Name = existing.Name ?? index.Name });
    }
}
