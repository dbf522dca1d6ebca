using Picodata.Core;
using Picodata.Sql.Deparsing;
using Picodata.Sql.Parsing;
using Picodata.Sql.SystemViews;
using Picodata.Sql.Types;
using Picodata.Storage;

namespace Picodata.Sql.Commands;

/// <summary>Indexes by their <see cref="IndexDefinition"/>: reads one from CREATE INDEX, makes the index, and follows changes of its columns.</summary>
internal static class IndexDefinitions
{
    /// <summary>Checks the method, the keys and the predicate of a statement.</summary>
    public static IndexDefinition Of(DdlContext context, TableDef table, CreateIndexStatement statement)
    {
        string method = MethodOf(statement);
        BoundRange range = Binder.TableSource(table).Range;
        string? predicate = statement.Where is null ? null : TextOf(context, table, statement.Where, statement.WhereText!, isPredicate: true);
        return WithImages(context, table, new IndexDefinition(method, [.. statement.Items.Select(Key)], predicate), statement.IsUnique);

        IndexKey Key(IndexItem item)
        {
            IndexKey key = item.Column is null
                ? new IndexKey(-1, TextOf(context, table, item.Expression!, item.Text!, isPredicate: false), item.IsDescending)
                : new IndexKey(CreateTable.KeyColumn(item, table.Columns), null, item.IsDescending);
            BoundExpression value = key.Text is null
                ? range.ValueOf(key.Ordinal)
                : IndexExpressions.Bind(context.Catalog, range, key.Text, isPredicate: false);
            return key with
            {
                NullsFirst = item.Nulls == NullsOrder.Default ? item.IsDescending : item.Nulls == NullsOrder.First,
                Collation = CollationDdl.OfKey(context, item, value),
                OperatorClass = OperatorClasses.IsDefault(item.OperatorClass, value.Type) ? null : item.OperatorClass,
            };
        }
    }

    /// <summary>The name of an index that was given none, without its ending.</summary>
    public static string NameOf(string tableName, TableDef table, IndexDefinition definition, KeyClauses? clauses) =>
        string.Join('_', IndexColumnNames.Of(table, definition.Keys, clauses?.Include.Select(column => column.Name) ?? []).Prepend(tableName));

    /// <summary>Makes the index; gives its id. One that is not unique and that no tree can hold gets no row of <c>_index</c>.</summary>
    public static uint Add(DdlContext context, TableDef table, string name, bool isUnique, IndexDefinition definition, KeyClauses? clauses)
    {
        if (definition.IsExclusion)
        {
            return ExclusionDdl.Add(context, table, name, definition, clauses);
        }

        definition = WithImages(context, table, definition, isUnique);
        IndexExpressions expressions = IndexExpressions.Bind(context.Catalog, table, definition);
        string? obstacle = Obstacle(table, definition, expressions);
        if (obstacle is not null && !isUnique)
        {
            return AddUnbuilt(context, table, definition with { UnbuiltName = name }, clauses);
        }

        IndexItem[] columns = [.. definition.Keys.Where(key => !key.HasField)
            .Select(key => new IndexItem(table.Columns[key.Ordinal].Name, null, key.Descending, NullsOrder.Default))];
        IReadOnlyList<IndexPart> parts = CreateTable.Parts(columns, table.Columns);
        if (!definition.IsComputed)
        {
            parts = CollationDdl.Ordered(context.Catalog, parts, definition, expressions);
            return IndexDdl.Add(context, table, name, isUnique, parts, clauses, definition.IsPlain || !context.MembersKnow(ClusterFeature.IndexDefinitions) ? null : definition);
        }

        if (obstacle is not null)
        {
            throw new DbException(SqlStates.FeatureNotSupported, $"a unique index is not supported here: {obstacle}", hint: "cast the expression to text");
        }

        MemberVersions.Require(context.Transaction, ClusterFeature.IndexDefinitions);
        context.CheckFree(name);
        if (isUnique)
        {
            context.CheckKey(table, parts);
        }

        parts = KeyFields.Add(context, table, definition, expressions, PartitionIndexes.OwnerOf(context.Catalog, table, name));
        return IndexDdl.Add(context, context.Catalog.FindTableBySpace(table.SpaceId)!, name, isUnique, parts, clauses, definition);
    }

    /// <summary>Makes an index again that was dropped for a column's new type.</summary>
    public static void Restore(DdlContext context, TableDef table, TableIndex index)
    {
        try
        {
            IndexDefinition definition = index.Definition with { UnbuiltName = null };
            uint id = Add(context, table, index.Name, index.IsUnique, definition, IndexDdl.ClausesOf(table, index));
            context.Reload();
            if (index is { IsConstraint: true, IsExclusion: false })
            {
                IndexDdl.MarkConstraint(context, table, id);
            }

            IndexOptions options = context.State.ExtrasOf(table.SpaceId).Indexes.GetValueOrDefault(id, IndexOptions.None);
            IndexDdl.PutOptions(
                context, table, id, options with { Comment = index.Options.Comment, ConstraintComment = index.Options.ConstraintComment });
        }
        catch (DbException misfit) when (misfit.Position > 0)
        {
            // the position is one in the index's text
            throw new DbException(misfit.SqlState, misfit.Message, $"Index \"{index.Name}\" reads the column.", misfit.Hint, cause: misfit);
        }
    }

    /// <summary>Changes the expressions and predicates of a table's indexes, after something that they name has got another name.</summary>
    public static void Follow(DdlContext context, TableDef table, Func<string, string> change)
    {
        foreach (TableIndex index in table.AllIndexes.Where(index => index.Expressions is not null))
        {
            IndexDefinition changed = index.Definition.WithTexts(change);
            if (!changed.Texts.SequenceEqual(index.Definition.Texts))
            {
                context.Reload();
                IndexDdl.PutOptions(context, table, index.Storage.Id, index.Options with { Definition = changed });
            }
        }
    }

    /// <summary>True when a column of a UNIQUE constraint needs an image, so that its index is a computed one.</summary>
    public static bool NeedsImages(IReadOnlyList<IndexItem> items, IReadOnlyList<ColumnDef> columns) =>
        items.Any(item => KeyImages.IsNeeded(columns[CreateTable.KeyColumn(item, columns)].Type));

    /// <summary>Marks the keys that need <see cref="KeyImages"/>, by their present types.</summary>
    private static IndexDefinition WithImages(DdlContext context, TableDef table, IndexDefinition definition, bool isUnique)
    {
        if (!isUnique)
        {
            return definition;
        }

        definition = definition with { Keys = [.. definition.Keys.Select(key => key with { IsImaged = false })] };
        IReadOnlyList<BoundExpression> values = IndexExpressions.Bind(context.Catalog, table, definition).Keys;
        IndexKey[] keys = [.. definition.Keys.Zip(values, (key, value) => key with { IsImaged = KeyImages.IsNeeded(value.Type) })];
        if (Array.Exists(keys, key => key.IsImaged))
        {
            MemberVersions.Require(context.Transaction, ClusterFeature.KeyImages);
        }

        return definition with { Keys = keys };
    }

    private static string MethodOf(CreateIndexStatement statement) => statement.Method switch
    {
        null or "tree" => IndexDefinition.Btree,

        // Picodata has these, PostgreSQL has not: its tools must be able to read the definition
        "hash" when statement.IsUnique || statement.Items.Count > 1 => IndexDefinition.Btree,
        "rtree" or "bitset" => throw new DbException(SqlStates.FeatureNotSupported, $"index type \"{statement.Method}\" is not supported", hint: "Use TREE."),
        var other when IndexMethods.Oid(other) == 0 => throw new DbException(SqlStates.UndefinedObject, $"access method \"{other}\" does not exist"),
        not IndexDefinition.Btree when statement.IsUnique =>
            throw new DbException(SqlStates.FeatureNotSupported, $"access method \"{statement.Method}\" does not support unique indexes"),
        var known => known,
    };

    /// <summary>
    /// The text that is kept. It must mean in every session what the expression means in this one, whose time zone and date style have read
    /// its literals: moments are kept as they are printed, with their offset.
    /// </summary>
    private static string TextOf(DdlContext context, TableDef table, Expr expression, string written, bool isPredicate)
    {
        BoundRange range = Binder.TableSource(table).Range;
        BoundExpression bound = context.Binder().BindIndexExpression(expression, range, isPredicate);
        UpgradeTexts.CheckEarly(
            context, table, "an index", options => context.Binder(options).BindIndexExpression(expression, range, isPredicate));
        bool hasMoments = ExpressionRewriter.Any(bound, node => node is BoundConstant && (node.Type.Element ?? node.Type).Category is 'D' or 'T' or 'R');
        string printed = ExpressionText.Print(written, table, context.Evaluation);
        string[] forms = hasMoments ? [printed, written] : [written, printed];
        return forms.Select(context.Keep).FirstOrDefault(text => MeansTheSame(text!)) ?? throw new DbException(
            SqlStates.FeatureNotSupported, "an index over this expression is not supported: its meaning depends on the session",
            hint: "write dates as YYYY-MM-DD, times with their offset, and columns without their table", position: expression.Position);

        bool MeansTheSame(string text)
        {
            try
            {
                // the table may get another name
                var unnamed = new BoundRange("", range.Columns) { StandsFor = [.. range.Columns.Select((_, i) => range.ValueOf(i))] };
                return NormalForm.Of(IndexExpressions.Bind(context.Catalog, unnamed, text, isPredicate)).Equals(NormalForm.Of(bound));
            }
            catch (DbException error) when (error.SqlState != SqlStates.QueryCanceled)
            {
                return false;
            }
        }
    }

    /// <summary>Why no tree can stand for the index; null when one can.</summary>
    internal static string? Obstacle(TableDef table, IndexDefinition definition, IndexExpressions expressions)
    {
        if (!IndexMethods.IsServedByTree(definition.Method))
        {
            return $"there are no indexes of method {definition.Method}";
        }

        IEnumerable<SqlType> types = expressions.Keys.Where((_, i) => definition.Keys[i] is not { Text: null } key || !table.Columns[key.Ordinal].IsForeign).Select(key => key.Type);
        return types.FirstOrDefault(type => ColumnCodec.KeyPartType(type) is null or FieldType.Any) is { } unordered
            ? $"values of type {Sql.TypeNames.Display(unordered)} cannot be keys"
            : null;
    }

    private static uint AddUnbuilt(DdlContext context, TableDef table, IndexDefinition definition, KeyClauses? clauses)
    {
        MemberVersions.Require(context.Transaction, ClusterFeature.UnbuiltIndexes);
        context.CheckFree(definition.UnbuiltName!);
        uint id = table.NextIndexId;
        IndexDdl.PutOptions(context, table, id, IndexDdl.OptionsOf(context, table.Columns, clauses, canDefer: false) with { Definition = definition });
        return id;
    }
}
