using Picodata.Sql.Deparsing;
using Picodata.Sql.Parsing;

namespace Picodata.Sql.Commands;

/// <summary>
/// Keeps the meaning of views while the columns of what they read change. A view is a text, where a new name may make a bare one ambiguous,
/// hide an outer column, or come into a NATURAL join. Such a view reads the relation through a subquery of the columns that it knew.
/// </summary>
internal static class ViewMeanings
{
    /// <summary>Runs a change that adds or renames columns of a table or view.</summary>
    /// <param name="rename">Null unless it is that.</param>
    public static void Keep(DdlContext context, Relation relation, RenameColumnAction? rename, Action change)
    {
        string written = relation.Name.Replace("\"", "\"\"", StringComparison.Ordinal);
        Reader[] readers =
        [
            .. context.Catalog.StoredQueries
                .Where(view => view.Text.Contains(written, StringComparison.OrdinalIgnoreCase) || view.Text.Contains("u&", StringComparison.OrdinalIgnoreCase))
                .Select(view => Read(context, view, relation)).OfType<Reader>().Where(reader => reader.Sources.Length > 0),
        ];
        change();
        int renamed = rename is null ? -1 : relation.FindColumn(rename.Column);
        foreach (Reader reader in readers.OrderBy(reader => !reader.Used.Contains(renamed)))
        {
            context.Reload();
            if (reader.Used.Contains(renamed) || Read(context, reader.View, relation)?.Meaning.SequenceEqual(reader.Meaning) != true)
            {
                ViewDdl.PutText(context, reader.View, WithSubqueries(reader));
            }
        }

        // ONLY moves into the subquery; blanks keep the positions
        string WithSubqueries(Reader reader)
        {
            const string only = "ONLY";
            NamedSource[] alone = Array.FindAll(reader.Sources, source =>
                source.Position < source.Name.Position && reader.View.Text.AsSpan(source.Position - 1).StartsWith(only, StringComparison.OrdinalIgnoreCase));
            string text = alone.Aggregate(reader.View.Text, (rest, source) => rest.Remove(source.Position - 1, only.Length).Insert(source.Position - 1, new string(' ', only.Length)));
            return ViewDdl.WithSources(
                text, reader.Sources, (source, name) => WithOldName(source, $"({ViewMarks.Mark}SELECT {Columns(reader, source)} FROM {(alone.Contains(source) ? only + " " : "")}{name})"));
        }

        // names given by position need all columns
        string Columns(Reader reader, NamedSource source) => string.Join(", ", relation.Columns.Index()
            .Where(column => reader.Used.Contains(column.Index) || ((reader.HasJoinNames || source.ColumnAliases.Count > 0) && !column.Item.IsHidden))
            .Select(column => (column.Index == renamed ? $"{Identifiers.Quote(rename!.NewName)} AS " : "") + Identifiers.Quote(column.Item.Name)));
    }

    /// <summary>What takes the place of a source's name. Columns are still qualified by that name, which becomes the alias where there is none.</summary>
    public static string WithOldName(NamedSource source, string text) => source.Alias is null ? $"{ViewMarks.Mark}{text} AS {Identifiers.Quote(source.Name.Name)}" : text;

    /// <summary>Null when the view does not bind.</summary>
    private static Reader? Read(DdlContext context, ViewDef view, Relation relation)
    {
        var notes = new BindingNotes();
        var options = new BindOptions { Notes = notes, Sources = [] };
        Binder binder = context.BinderOfTexts(options);
        if (ViewQueries.TryBind(binder, view) is not BoundQuery query)
        {
            return null;
        }

        IEnumerable<BoundExpression> named = notes.Values.Where(note => note.Key is ColumnExpr).Select(note => note.Value)
            .Concat(notes.Stars.Where(note => note.Key is StarExpr).SelectMany(note => note.Value.Select(target => target.Expression)))
            .Concat(notes.Merged.Values.SelectMany(merged => merged.Select(one => one.Column.Value)));
        return new Reader(
            view, [.. options.Sources.Where(one => one.Relation.Oid == relation.Oid).Select(one => one.Source)], ViewDdl.UsedColumns(query, relation),
            notes.Merged.Keys.Any(join => join.ColumnAliases.Count > 0), [.. named.SelectMany(ColumnsIn)]);
    }

    /// <summary>A whole row takes in new columns, as in PostgreSQL.</summary>
    private static List<(string, uint, short, string)> ColumnsIn(BoundExpression value)
    {
        var columns = new List<(string, uint, short, string)>();
        QueryWalker.VisitExpression(value is BoundRow ? BoundConstant.True : value, node =>
        {
            if (node is BoundColumn column && column.Range.Columns[column.Column] is var origin)
            {
                columns.Add((column.Range.Alias, origin.TableOid, origin.ColumnNumber, origin.Name));
            }
        });
        return columns;
    }

    /// <summary>A view, as it reads one relation.</summary>
    /// <param name="Sources">Where its text names the relation.</param>
    /// <param name="Used">Ordinals of the columns that it uses.</param>
    /// <param name="HasJoinNames">The alias of a join has a list of names.</param>
    /// <param name="Meaning">The columns that its names and stars stand for.</param>
    private sealed record Reader(ViewDef View, NamedSource[] Sources, HashSet<int> Used, bool HasJoinNames, (string, uint, short, string)[] Meaning);
}
