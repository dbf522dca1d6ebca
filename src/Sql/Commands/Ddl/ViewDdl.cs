using Picodata.Core;
using Picodata.Sql.Deparsing;
using Picodata.Sql.Parsing;
using Picodata.Sql.Types;
using Picodata.Storage;

namespace Picodata.Sql.Commands;

/// <summary>CREATE VIEW.</summary>
internal static class ViewDdl
{
    public static void Create(DdlContext context, CreateViewStatement statement)
    {
        string name = DdlContext.NewName(statement.Name);
        context.SchemaForNew(statement.Name, CatalogKind.View, statement.IsTemporary || ReadsTemporary(context, statement));
        context.LockCatalog();
        Relation? existing = context.Catalog.RelationIn(context.Schema.Oid, name);
        if (existing is not null && statement.IfNotExists)
        {
            context.Notice(SqlStates.DuplicateTable, $"relation \"{name}\" already exists, skipping");
            return;
        }

        if (!(existing is ViewDef && statement.OrReplace))
        {
            context.CheckFree(name);
        }

        List<ColumnDef> columns = Columns(context, statement);
        string text = TextToKeep(context, statement.QueryText);
        if (existing is ViewDef old)
        {
            context.Gate.Require(AccessCommand.Replace, old);
            CheckReplaces(old, columns);
            ViewMeanings.Keep(context, old, null, () => Put(context, old.Oid - CatalogOids.View(0), name, old.Owner, text, columns));
        }
        else
        {
            Put(context, NextId(context), name, context.User.Id, text, columns);
        }

        context.Reload();
        var made = (ViewDef)context.Catalog.RelationIn(context.Schema.Oid, name)!;
        PutOptions(context, made, (made.Options with { Parameters = [] }).With(statement.Parameters, isReset: false));
        context.Audit(CatalogKind.View, existing is null ? "create" : "change", existing is null ? "created" : "replaced", name);
    }

    /// <summary>A query in the form in which the catalog stores it.</summary>
    public static string TextToKeep(DdlContext context, string query)
    {
        string text = context.Keep(WithoutStars(context, query));
        if (context.Catalog.Path.Named.Any(schema => schema.Name != "public"))
        {
            // a function is kept with the first schema that has its name, whatever its arguments are: what then means nothing is refused now
            context.BinderOfTexts().Bind(new QueryStatement(SqlParser.ParseQuery(text)));
        }

        return text;
    }

    public static bool NamesTemporary(DdlContext context, string query) =>
        context.Catalog.Path.Temporary is { } own && TextNames.In(query).Any(name => TextNames.Resolve(context.Catalog, name) == own);

    /// <summary>A view cannot outlast what it reads.</summary>
    private static bool ReadsTemporary(DdlContext context, CreateViewStatement statement)
    {
        if (!NamesTemporary(context, statement.QueryText))
        {
            return false;
        }

        context.Notice(SqlStates.SuccessfulCompletion, $"view \"{statement.Name.Name}\" will be a temporary view");
        return true;
    }

    /// <summary>The text with columns in the place of stars: what is added to a table later is not in the view.</summary>
    private static string WithoutStars(DdlContext context, string text)
    {
        var options = new BindOptions { Stars = [] };
        context.Binder(options).Bind(new QueryStatement(SqlParser.ParseQuery(text)));
        return WrittenNames.Exchange(
            text, options.Stars, found => (found.Star.Position, found.Star.Qualifier.Count + 1),
            (found, _, last) => last == "*" ? found.Columns : $"SELECT {found.Columns} FROM"); // TABLE t
    }

    /// <summary>Views that use a column of a table, or the table when <paramref name="ordinal"/> is null.</summary>
    public static IEnumerable<ViewDef> Using(DdlContext context, Relation relation, int? ordinal) =>
        context.Catalog.StoredQueries.Where(view =>
            view.Oid != relation.Oid && ViewQueries.TryBind(context.BinderOfTexts(), view) is BoundQuery query
            && query.Accesses.Any(access => access.Relation.Oid == relation.Oid)
            && (ordinal is not { } column || UsedColumns(query, relation).Contains(column))).ToArray();

    /// <summary>The ordinals of a relation's columns that a query uses.</summary>
    public static HashSet<int> UsedColumns(BoundQuery query, Relation relation)
    {
        var used = new HashSet<int>();
        QueryWalker.Visit(query, node =>
        {
            if (node is BoundColumn column && column.Range.Columns[column.Column] is var origin && origin.TableOid == relation.Oid)
            {
                used.Add(origin.ColumnNumber - 1);
            }
        });
        return used;
    }

    /// <summary>Writes a view, with the options that it has.</summary>
    public static void Put(DdlContext context, uint id, string name, uint owner, string text, IReadOnlyList<ColumnDef> columns)
    {
        var old = context.Catalog.FindRelation(CatalogOids.View(id)) as ViewDef;
        string stored = context.PutName(CatalogOids.View(id), name);
        if (old is not null && old.StoredName != stored)
        {
            context.Writer.Delete(SystemSpaces.Schema, RowBuilder.Key(ViewRow.Key(old.StoredName)));
        }

        if (old?.StoredName != stored && context.Writer.Lock(SystemSpaces.Schema, RowBuilder.Key(ViewRow.Key(stored))))
        {
            throw new DbException(SqlStates.DuplicateTable, $"relation \"{stored}\" already exists");
        }

        context.Writer.Put(SystemSpaces.Schema, RowBuilder.Key(ViewRow.Key(stored)), ViewRow.Write(id, stored, owner, text, columns, old?.Options ?? ViewOptions.None));
    }

    /// <summary>Replaces the query of a view or a materialized view with one that gives the same columns.</summary>
    public static void PutText(DdlContext context, ViewDef view, string text)
    {
        if (view.Table is { Materialized: { } materialized } table)
        {
            MaterializedViewDdl.Put(context, table, materialized with { Text = text });
        }
        else
        {
            Put(context, view.Oid - CatalogOids.View(0), view.Name, view.Owner, text, view.Columns);
        }
    }

    public static void PutOptions(DdlContext context, ViewDef view, ViewOptions options)
    {
        if (options.IsBarrier || options.IsInvoker || options.CheckOption is not null)
        {
            MemberVersions.Require(context.Transaction, ClusterFeature.ViewOptions);
        }

        if (options.CheckOption is not null && Binder.WritableColumns(context.Catalog, view, TriggerKind.Instead)?.Contains(true) != true)
        {
            throw new DbException(SqlStates.FeatureNotSupported, "WITH CHECK OPTION is supported only on automatically updatable views");
        }

        context.Writer.Put(SystemSpaces.Schema, RowBuilder.Key(ViewRow.Key(view.StoredName)), ViewRow.Write(view.Oid - CatalogOids.View(0), view.StoredName, view.Owner, view.Text, view.Columns, options));
    }

    public static void RenameColumn(DdlContext context, ViewDef view, RenameColumnAction rename)
    {
        context.Gate.Require(AccessCommand.Rename, view);
        int ordinal = view.FindColumn(rename.Column);
        if (ordinal < 0)
        {
            throw new DbException(SqlStates.UndefinedColumn, $"column \"{rename.Column}\" does not exist");
        }

        if (view.FindColumn(rename.NewName) >= 0)
        {
            throw new DbException(SqlStates.DuplicateColumn, $"column \"{rename.NewName}\" of relation \"{view.Name}\" already exists");
        }

        TriggerDdl.Follow(context, ViewTriggers.TableOf(context.Catalog, view), ordinal, rename.NewName);
        PolicyDdl.Follow(context, view, ordinal, rename.NewName);
        ColumnDef[] columns = [.. view.Columns.Select(column => column.Ordinal == ordinal ? column with { Name = rename.NewName } : column)];
        ViewMeanings.Keep(context, view, rename, () => Put(context, view.Oid - CatalogOids.View(0), view.Name, view.Owner, view.Text, columns));
    }

    /// <summary>A table or view gets another name: the texts of views that read it follow.</summary>
    /// <param name="readers">As <see cref="Naming"/> has found them.</param>
    public static void Follow(DdlContext context, IEnumerable<(ViewDef View, IReadOnlyList<NamedSource> Sources)> readers, string newName)
    {
        foreach ((ViewDef view, IReadOnlyList<NamedSource> sources) in readers)
        {
            PutText(context, view, WithName(view.Text, sources, newName));
        }
    }

    /// <summary>Views whose text names a relation, and where.</summary>
    public static IReadOnlyList<(ViewDef View, IReadOnlyList<NamedSource> Sources)> Naming(DdlContext context, Relation relation)
    {
        var found = new List<(ViewDef, IReadOnlyList<NamedSource>)>();
        foreach (ViewDef view in context.Catalog.StoredQueries)
        {
            var options = new BindOptions { Sources = [] };
            Binder binder = context.BinderOfTexts(options);
            NamedSource[] sources = ViewQueries.TryBind(binder, view) is null ? [] : [.. options.Sources.Where(named => named.Relation.Oid == relation.Oid).Select(named => named.Source)];
            if (sources.Length > 0)
            {
                found.Add((view, sources));
            }
        }

        return found;
    }

    /// <summary>The text with another name at these places; columns are still qualified by the old one, which becomes the alias where there is none.</summary>
    private static string WithName(string text, IEnumerable<NamedSource> sources, string newName) => WithSources(text, sources, (source, _) =>
        ViewMeanings.WithOldName(source, source.Name.Schema is { } schema ? Identifiers.Qualify(schema, newName) : Identifiers.Quote(newName)));

    /// <param name="write">Gives what stands for a source, from the source and its name as it was written.</param>
    public static string WithSources(string text, IEnumerable<NamedSource> sources, Func<NamedSource, string, string> write) =>
        WrittenNames.Exchange(text, sources, source => (source.Name.Position, source.Name.Parts.Count), (source, before, last) => write(source, before + last));

    public static uint NextId(DdlContext context) => context.NewId(
        IdRange.Views, catalog => catalog.AllRelations.OfType<ViewDef>().Select(view => view.Oid - CatalogOids.View(0)));

    private static List<ColumnDef> Columns(DdlContext context, CreateViewStatement statement)
    {
        if (statement.ParameterCount > 0)
        {
            throw new DbException(SqlStates.UndefinedParameter, "there is no parameter $1");
        }

        if (statement.Query.With?.Tables.Any(table => table.Statement is not QueryStatement) == true)
        {
            throw new DbException(SqlStates.FeatureNotSupported, "views must not contain data-modifying statements in WITH");
        }

        IReadOnlyList<ResultColumn> results = context.Binder().Bind(new QueryStatement(statement.Query)).ResultColumns!;
        if (statement.Columns.Count > results.Count)
        {
            throw new DbException(SqlStates.SyntaxError, "CREATE VIEW specifies more column names than columns");
        }

        var columns = new List<ColumnDef>(results.Count);
        for (int i = 0; i < results.Count; i++)
        {
            string name = i < statement.Columns.Count ? statement.Columns[i].Name : results[i].Name;
            if (columns.Exists(column => column.Name == name))
            {
                throw new DbException(SqlStates.DuplicateColumn, $"column \"{name}\" specified more than once");
            }

            columns.Add(new ColumnDef(name, results[i].Type) { TypeModifier = results[i].TypeModifier, Ordinal = i });
        }

        return columns;
    }

    private static void CheckReplaces(ViewDef old, List<ColumnDef> columns)
    {
        for (int i = 0; i < old.Columns.Count; i++)
        {
            if (i >= columns.Count)
            {
                throw new DbException(SqlStates.InvalidTableDefinition, "cannot drop columns from view");
            }

            if (columns[i].Name != old.Columns[i].Name)
            {
                throw new DbException(SqlStates.InvalidTableDefinition, $"cannot change name of view column \"{old.Columns[i].Name}\" to \"{columns[i].Name}\"");
            }

            if (!Types.NarrowIntegers.DifferInWidthOnly(columns[i].Type, old.Columns[i].Type))
            {
                throw new DbException(SqlStates.InvalidTableDefinition, $"cannot change data type of view column \"{columns[i].Name}\" from {Sql.TypeNames.Display(old.Columns[i].Type)} to {Sql.TypeNames.Display(columns[i].Type)}");
            }
        }
    }
}
