using Picodata.Core;
using Picodata.Sql.Deparsing;
using Picodata.Sql.Parsing;
using Picodata.Sql.SystemViews;
using Picodata.Storage;

namespace Picodata.Sql.Commands;

/// <summary>CREATE TABLE (LIKE ...).</summary>
internal static class TableLike
{
    /// <summary>The statement with the columns and constraints that its LIKE clauses stand for.</summary>
    public static CreateTableStatement Expand(DdlContext context, CreateTableStatement statement)
    {
        List<ColumnDefinition> columns = [.. statement.Columns];
        List<TableConstraint> constraints = [.. statement.Constraints];
        foreach (LikeClause like in statement.Likes.Reverse())
        {
            Relation source = Source(context, like.Source);
            columns.InsertRange(like.At, SystemScan.ColumnsOf(source).Select(column => Column(context, source, column, like)));
            if (source is TableDef table)
            {
                constraints.AddRange(Constraints(context.Catalog, table, like));
            }
        }

        return statement with { Columns = columns, Constraints = constraints };
    }

    /// <summary>The names of the columns of each unique index that <see cref="Finish"/> adds.</summary>
    public static IEnumerable<IEnumerable<string>> UniqueKeys(DdlContext context, LikeClause like) =>
        context.Find(like.Source) is not TableDef source ? []
        : Indexes(source, like).Where(index => index is { IsUnique: true, IsPrimary: false, IsConstraint: false })
            .Select(index => index.Keys.Where(key => key.Text is null).Select(key => source.Columns[key.Ordinal].Name));

    /// <summary>Gives the new table the indexes that are no constraints, and the comments of columns.</summary>
    public static void Finish(DdlContext context, string name, LikeClause like)
    {
        if (context.Find(like.Source) is not TableDef source)
        {
            return;
        }

        foreach (TableIndex index in Indexes(source, like).Where(index => !index.IsPrimary && !index.IsConstraint))
        {
            TableDef table = Made();
            IndexKey[] keys = [.. index.Keys.Select(key => key.Text is null ? key with { Ordinal = table.FindColumn(source.Columns[key.Ordinal].Name) } : key)];
            IndexDefinition definition = index.Definition with { Keys = keys, UnbuiltName = null };
            KeyClauses clauses = IndexDdl.ClausesOf(source, index);
            string indexName = context.FreeName($"{IndexDefinitions.NameOf(name, table, definition, clauses)}_idx", [], name);
            IndexDefinitions.Add(context, table, indexName, index.IsUnique, definition, clauses);
        }

        if (like.Including.Contains("comments"))
        {
            uint space = Made().SpaceId;
            TableExtras extras = context.State.ExtrasOf(space);
            var comments = context.State.ExtrasOf(source.SpaceId).ColumnComments.UnionBy(extras.ColumnComments, comment => comment.Key).ToDictionary();
            context.PutExtras(space, extras with { ColumnComments = comments });
        }

        TableDef Made()
        {
            context.Reload();
            return (TableDef)context.Catalog.RelationIn(context.Schema.Oid, name)!;
        }
    }

    private static Relation Source(DdlContext context, ObjectName name)
    {
        Relation source = context.Find(name) ?? throw new DbException(SqlStates.UndefinedTable, $"relation \"{name}\" does not exist", position: name.Position);
        if (source is SequenceDef)
        {
            throw new DbException(SqlStates.WrongObjectType, $"relation \"{name}\" is invalid in LIKE clause", position: name.Position);
        }

        if (source is not VirtualTableDef)
        {
            context.Gate.Require(AccessCommand.Select, source);
        }

        return source;
    }

    /// <summary>The definition of a column like one of the source.</summary>
    public static ColumnDefinition Column(DdlContext context, Relation source, ColumnDef column, LikeClause like)
    {
        List<ColumnConstraint> constraints = column.IsNullable ? [] : [new NotNullConstraint(true)];
        if (context.Catalog.Shown(column.GeneratedText) is { } generated && like.Including.Contains("generated"))
        {
            constraints.Add(new GeneratedConstraint(SqlParser.ParseExpression(generated), generated));
        }
        else if (column.Identity == IdentityKind.None && context.Catalog.Shown(column.DefaultText) is { } text && like.Including.Contains("defaults"))
        {
            constraints.Add(new DefaultConstraint(SqlParser.ParseExpression(text), text));
        }
        else if (column.Identity != IdentityKind.None && like.Including.Contains("identity"))
        {
            SequenceDef? from = DropDdl.OwnedBy(context, (TableDef)source).FirstOrDefault(sequence => SequenceDefaults.Fills(sequence, column));
            var options = new SequenceOptions { Start = from?.Start, Increment = from?.Increment, Minimum = from?.Minimum, Maximum = from?.Maximum, Cache = from?.Cache, IsCycle = from?.IsCycle };
            constraints.Add(new IdentityConstraint(column.Identity == IdentityKind.Always, options));
        }

        TypeName type = column.FieldType == FieldType.Unsigned ? new TypeName(new ObjectName(["unsigned"]), [], 0) : ColumnTypes.Written(column.DeclaredType, column.TypeModifier);
        return new ColumnDefinition(column.Name, type, constraints) { Position = like.Position, Collation = column.Collation?.Name };
    }

    private static IEnumerable<TableConstraint> Constraints(CatalogSnapshot catalog, TableDef table, LikeClause like)
    {
        foreach (CheckDef check in like.Including.Contains("constraints") ? table.Checks : [])
        {
            string text = catalog.Shown(check.Text);
            yield return new TableCheck(SqlParser.ParseExpression(text), text) { Name = check.Name };
        }

        foreach (TableIndex index in Indexes(table, like).Where(index => index.IsPrimary || index.IsConstraint))
        {
            if (index.IsExclusion)
            {
                yield return Exclusion(catalog, table, index);
                continue;
            }

            (IndexItem[] items, KeyClauses clauses) = (IndexDdl.ItemsOf(table, index), IndexDdl.ClausesOf(table, index));
            yield return index.IsPrimary ? new TablePrimaryKey(items, clauses) : new TableUnique(items, clauses);
        }
    }

    private static TableExclusion Exclusion(CatalogSnapshot catalog, TableDef table, TableIndex index)
    {
        string? predicate = catalog.Shown(index.Definition.Predicate);
        return new TableExclusion(index.Definition.Method, [.. index.Keys.Select(Item)], [.. index.Keys.Select(key => key.Operator!)])
        {
            Clauses = IndexDdl.ClausesOf(table, index),
            Where = predicate is null ? null : SqlParser.ParseExpression(predicate),
            WhereText = predicate,
        };

        IndexItem Item(IndexKey key)
        {
            NullsOrder nulls = key.NullsFirst == key.Descending ? NullsOrder.Default : key.NullsFirst ? NullsOrder.First : NullsOrder.Last;
            IndexItem item = catalog.Shown(key.Text) is { } text
                ? new IndexItem(null, SqlParser.ParseExpression(text), key.Descending, nulls) { Text = text }
                : new IndexItem(table.Columns[key.Ordinal].Name, null, key.Descending, nulls);
            return item with { Collation = key.Collation, OperatorClass = key.OperatorClass };
        }
    }

    private static IEnumerable<TableIndex> Indexes(TableDef table, LikeClause like) =>
        like.Including.Contains("indexes") ? ClientView.IndexesOf(table).Where(index => index.IsUsable) : [];
}
