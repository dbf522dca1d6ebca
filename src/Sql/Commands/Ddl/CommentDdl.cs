using Picodata.Core;
using Picodata.Sql.Parsing;

namespace Picodata.Sql.Commands;

/// <summary>Comments on tables, their columns, indexes and constraints, and on views and sequences are kept; comments on other objects are for who may change these, and kept nowhere.</summary>
internal static class CommentDdl
{
    public static void Run(DdlContext context, CommentStatement statement)
    {
        context.LockCatalog();
        if (TypeDdl.TryComment(context, statement))
        {
            return;
        }

        switch (statement.Kind)
        {
            case "table" or "materialized view":
                TableDef table = context.Table(statement.Name, AccessCommand.Comment);
                MaterializedViewDdl.RequireKind(table, statement.Kind);
                context.PutExtras(table.SpaceId, context.State.ExtrasOf(table.SpaceId) with { Comment = statement.Text });
                return;
            case "schema" when context.MembersKnow(CatalogKind.Schema.Feature) && (!context.KnowsSchemasByNameOnly || context.Catalog.FindSchema(statement.Name.Name) is not null):
                SchemaDdl.Comment(context, statement);
                return;
            case "database" when context.MembersKnow(CatalogKind.Database.Feature):
                DatabaseDdl.Comment(context, statement);
                return;
            case "column":
                TableDef owner = context.Table(TableOf(statement, "column name must be qualified"), AccessCommand.Comment);
                Column(context, owner, statement.Name.Name, statement.Text);
                return;
            case "constraint":
                Constraint(context, context.Table(TableOf(statement, "the table of the constraint must be named"), AccessCommand.Comment), statement);
                return;
            case "index":
                (TableDef indexed, TableIndex index) = context.Catalog.FindIndex(statement.Name.Schema, statement.Name.Name) ?? throw Missing(statement, SqlStates.UndefinedTable);
                context.Gate.Require(AccessCommand.Comment, indexed);
                IndexDdl.PutOptions(context, indexed, index.Storage.Id, index.Options with { Comment = statement.Text });
                return;
            case "view" when context.Find(statement.Name) is ViewDef view:
                context.Gate.Require(AccessCommand.Comment, view);
                ViewDdl.PutOptions(context, view, view.Options with { Comment = statement.Text });
                return;
            case "sequence" when context.MembersKnow(ClusterFeature.SequenceNotes) && context.Find(statement.Name) is SequenceDef sequence:
                context.Gate.Require(AccessCommand.Comment, sequence);
                (sequence.Notes with { Comment = statement.Text }).Put(context, sequence.SequenceId);
                return;
            default:
                Ask(context, statement);
                break;
        }

        context.Notice(SqlStates.SuccessfulCompletion, $"the comment is ignored: comments on a {statement.Kind} are not supported");
    }

    /// <summary>The name without its last part.</summary>
    private static ObjectName TableOf(CommentStatement statement, string missing) => statement.Name.Parts.Count > 1
        ? new ObjectName([.. statement.Name.Parts.SkipLast(1)]) { Position = statement.Name.Position }
        : throw new DbException(SqlStates.SyntaxError, missing, position: statement.Name.Position);

    private static void Ask(DdlContext context, CommentStatement statement)
    {
        switch (statement.Kind)
        {
            case "view" or "sequence":
                context.Gate.Require(AccessCommand.Comment, context.Find(statement.Name) ?? throw Missing(statement, SqlStates.UndefinedTable));
                break;
            case "role" or "user":
                context.Gate.Require(AccessCommand.Comment, AccessObject.Of(context.Gate.Users.Get(statement.Name.Name, statement.Name.Position)));
                break;
            default:
                context.Gate.RequireAdmin(AccessCommand.Comment, "Comment");
                break;
        }
    }

    private static DbException Missing(CommentStatement statement, string state) => new(state, $"{statement.Kind} \"{statement.Name}\" does not exist", position: statement.Name.Position);

    private static void Constraint(DdlContext context, TableDef table, CommentStatement statement)
    {
        string name = statement.Name.Name;
        if (table.Indexes.FirstOrDefault(index => index.Name == name && (index.IsPrimary || index.IsConstraint)) is { } key)
        {
            IndexDdl.PutOptions(context, table, key.Storage.Id, key.Options with { ConstraintComment = statement.Text });
            return;
        }

        if (table.ForeignKeys.FirstOrDefault(one => one.Name == name) is { } foreign)
        {
            ForeignKey[] keys = [.. table.ForeignKeys.Select(one => one == foreign ? one with { Comment = statement.Text } : one)];
            context.PutExtras(table.SpaceId, context.State.ExtrasOf(table.SpaceId) with { ForeignKeys = keys });
            return;
        }

        CheckDef named = table.Checks.FirstOrDefault(check => check.Name == name) ?? throw Missing(statement, SqlStates.UndefinedObject);
        CheckDef[] checks = [.. table.Checks.Select(check => check == named ? check with { Comment = statement.Text } : check)];
        context.PutExtras(table.SpaceId, context.State.ExtrasOf(table.SpaceId) with { Checks = checks });
    }

    private static void Column(DdlContext context, TableDef table, string column, string? text)
    {
        if (table.FindColumn(column) < 0)
        {
            throw new DbException(SqlStates.UndefinedColumn, $"column \"{column}\" of relation \"{table.Name}\" does not exist");
        }

        TableExtras extras = context.State.ExtrasOf(table.SpaceId);
        var comments = new Dictionary<string, string>(extras.ColumnComments, StringComparer.Ordinal);
        if (text is null)
        {
            comments.Remove(column);
        }
        else
        {
            comments[column] = text;
        }

        context.PutExtras(table.SpaceId, extras with { ColumnComments = comments });
    }
}
