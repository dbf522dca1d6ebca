using System.Collections;
using System.Collections.Concurrent;
using System.Collections.Immutable;
using System.Reflection;
using System.Runtime.CompilerServices;
using Picodata.Core;
using Picodata.Sql.Functions;
using Picodata.Sql.Parsing;

namespace Picodata.Sql.Deparsing;

/// <summary>A name in a text.</summary>
/// <param name="Schema">Null when none is written.</param>
internal readonly record struct TextName(NameKind Kind, string? Schema, string Name);

/// <summary>
/// The names of relations, functions, operators and types in the text of expressions or of a query, also those in <c>nextval('s')</c> and <c>'t'::regclass</c>.
/// They are found in the syntax tree, whose nodes are asked for their members: a new kind of node needs nothing here.
/// </summary>
internal sealed class TextNames
{
    private const string ListHead = "ROW(";

    private static readonly ConcurrentDictionary<Type, PropertyInfo[]> Members = new();

    private readonly List<Place> places = [];
    private readonly HashSet<string> commonTableNames = [];

    /// <param name="Position">Where the name begins, from 1, behind <see cref="ListHead"/> or as many spaces.</param>
    /// <param name="Parts">How many of the dotted parts there are the name; 0 for a name in a string.</param>
    /// <param name="IsQualifier">It stands before a column, where the schema may tell two tables of one name apart.</param>
    private sealed record Place(TextName Name, int Position, int Parts, bool IsQualifier = false);

    /// <summary>A text with the meaning that it has in one catalog, as it must be written in another view of that catalog.</summary>
    public static string Translate(string text, CatalogSnapshot from, CatalogSnapshot to) =>
        from.Path.Searched.SequenceEqual(to.Path.Searched) && !text.Contains('.', StringComparison.Ordinal)
            && from.StoredRoutines.Operators.Count == 0 ? text : Exchange(text, name => Resolve(from, name) switch
        {
            null => name,
            { } schema when Resolve(to, name with { Schema = null })?.Oid != schema.Oid => name with { Schema = schema.Name },
            { IsSystem: true } => name,
            _ => name with { Schema = null },
        });

    /// <summary>The schema of what a name stands for; null when there is no such thing, and for a built-in operator.</summary>
    public static SchemaDef? Resolve(CatalogSnapshot catalog, TextName name) => (name.Kind switch
    {
        // A stored text qualifies every operator of a user, so that a later one cannot change its meaning.
        NameKind.Operator when !catalog.StoredRoutines.Operators.Contains(name.Name) || (name.Schema is null && catalog.Path.IsOfTexts) => [],
        NameKind.Function or NameKind.Operator => catalog.SchemasOfFunctions(name.Schema),
        _ => catalog.SchemasFor(name.Schema),
    }).FirstOrDefault(schema => Has(catalog, name, schema.Oid));

    /// <summary>All names, but those of common tables.</summary>
    public static IEnumerable<TextName> In(string text) => Find(text).places.Select(place => place.Name);

    /// <summary>The same for a statement that is parsed already.</summary>
    public static IEnumerable<TextName> In(Statement statement)
    {
        var names = new TextNames();
        names.Visit(statement, []);
        return names.places.Select(place => place.Name);
    }

    /// <summary>The text with other names.</summary>
    public static string Exchange(string text, Func<TextName, TextName> change)
    {
        TextNames found = Find(text);
        foreach (Place place in found.places.Where(place => place.Position > ListHead.Length).DistinctBy(place => place.Position).OrderByDescending(place => place.Position))
        {
            TextName name = change(place.Name);
            bool needsSchema = place.IsQualifier || (name.Kind == NameKind.Relation && found.commonTableNames.Contains(name.Name));
            if (name == place.Name || (name.Schema is null && needsSchema))
            {
                continue;
            }

            if (name.Kind == NameKind.Operator)
            {
                text = OperatorNames.Qualify(text, place.Position - ListHead.Length, name.Schema, name.Name);
                continue;
            }

            string written = name.Schema is null ? Identifiers.Quote(name.Name) : Identifiers.Qualify(name.Schema, name.Name);
            text = WrittenNames.Exchange(
                text, [place], one => (one.Position - ListHead.Length, Math.Max(one.Parts, 1)), (one, _, _) => one.Parts == 0 ? $"'{written.Replace("'", "''", StringComparison.Ordinal)}'" : written);
        }

        return text;
    }

    private static bool Has(CatalogSnapshot catalog, TextName name, uint schemaOid) => SchemaNames.Has(catalog, name.Kind, schemaOid, name.Name)
        || (schemaOid == CatalogOids.PgCatalog && name.Kind switch
        {
            NameKind.Type => TypeNames.IsBuiltIn(new TypeName(new ObjectName([name.Name]), [])),
            NameKind.Function => FunctionTable.BuiltIn.Exists(name.Name),
            _ => false,
        });

    private static TextNames Find(string text)
    {
        var names = new TextNames();
        names.Visit(ParseList(text) ?? (SyntaxNode)SqlParser.ParseQuery(new string(' ', ListHead.Length) + text), []);
        return names;
    }

    /// <summary>Expressions that are separated by commas; null for a query.</summary>
    private static Expr? ParseList(string text)
    {
        try
        {
            return text.StartsWith("select ", StringComparison.OrdinalIgnoreCase) ? null : SqlParser.ParseExpression($"{ListHead}{text}\n)");
        }
        catch (DbException error) when (error.SqlState == SqlStates.SyntaxError)
        {
            return null;
        }
    }

    private void Visit(object? node, ImmutableHashSet<string> commonTables)
    {
        RunningStatement.ThrowIfCancelled(places.Count);
        if (!StackGuard.HasRoom())
        {
            throw new DbException(SqlStates.StatementTooComplex, "stack depth limit exceeded");
        }

        switch (node)
        {
            case null or string or ObjectName or LiteralExpr:
                return;
            case Query { With: { } with } query:
                Visit(query with { With = null }, VisitWith(with, commonTables));
                return;
            case IEnumerable list:
                foreach (object? item in list)
                {
                    Visit(item, commonTables);
                }

                return;
            case ITuple tuple:
                Visit(Enumerable.Range(0, tuple.Length).Select(i => tuple[i]), commonTables);
                return;
        }

        Note(node, commonTables);
        foreach (PropertyInfo member in Members.GetOrAdd(node.GetType(), MembersOf))
        {
            Visit(member.GetValue(node), commonTables);
        }
    }

    private static PropertyInfo[] MembersOf(Type type) => type.Namespace != typeof(SyntaxNode).Namespace ? []
        : [.. type.GetProperties().Where(member => member.CanWrite && !member.PropertyType.IsPrimitive && !member.PropertyType.IsEnum)];

    private ImmutableHashSet<string> VisitWith(WithClause with, ImmutableHashSet<string> known)
    {
        known = with.IsRecursive ? known.Union(with.Tables.Select(table => table.Name)) : known;
        foreach (CommonTable table in with.Tables)
        {
            Visit(table, known);
            known = known.Add(table.Name);
            commonTableNames.Add(table.Name);
        }

        return known;
    }

    private void Note(object node, ImmutableHashSet<string> commonTables)
    {
        switch (node)
        {
            case NamedSource source when source.Name.Schema is not null || !commonTables.Contains(source.Name.Name):
                Add(NameKind.Relation, source.Name);
                break;
            case FunctionCallExpr { Name.Name: "nextval" or "currval" or "setval", Arguments: [LiteralExpr sequence, ..] }:
                Add(NameKind.Relation, sequence);
                break;
            case FunctionCallExpr call:
                Add(NameKind.Function, call.Name);
                break;
            case CastExpr { Operand: LiteralExpr literal, Type: { ArrayDimensions: 0, Name.Name: "regclass" or "regtype" } type }:
                Add(type.Name.Name == "regclass" ? NameKind.Relation : NameKind.Type, literal);
                break;
            case OperatorExpr { Operator: not ("~~" or "!~~" or "~~*" or "!~~*") } or OperatorExpr { Schema: not null }:
                var written = (OperatorExpr)node;
                places.Add(new Place(new TextName(NameKind.Operator, written.Schema, written.Operator), written.Position, 1));
                break;
            case TypeName type:
                Add(NameKind.Type, type.Name);
                break;
            case ColumnExpr { Parts: [.., string schema, string table, _] } column:
                places.Add(new Place(new TextName(NameKind.Relation, schema, table), column.Position, column.Parts.Count - 1, IsQualifier: true));
                break;
            case StarExpr { Qualifier: [.., string schema, string table] } star:
                places.Add(new Place(new TextName(NameKind.Relation, schema, table), star.Position, star.Qualifier.Count, IsQualifier: true));
                break;
        }
    }

    private void Add(NameKind kind, ObjectName name) => places.Add(new Place(new TextName(kind, name.Schema, name.Name), name.Position, name.Parts.Count));

    private void Add(NameKind kind, LiteralExpr literal)
    {
        if (literal.Type == SqlType.Unknown && !literal.Value.IsNull && Identifiers.Split(literal.Value.AsText) is var parts)
        {
            places.Add(new Place(new TextName(kind, parts.Count > 1 ? parts[^2] : null, parts[^1]), literal.Position, 0));
        }
    }
}
