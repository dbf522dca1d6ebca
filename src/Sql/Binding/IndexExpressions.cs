using Picodata.Core;
using Picodata.Sql.Functions;
using Picodata.Sql.Parsing;
using Picodata.Sql.Types;

namespace Picodata.Sql;

/// <summary>The keys and the predicate of an index, bound over a range of its table. They mean the same in every session.</summary>
/// <param name="Keys">One for each key of the definition, plain columns too.</param>
internal sealed record IndexExpressions(IReadOnlyList<BoundExpression> Keys, BoundExpression? Predicate)
{
    public static IndexExpressions Bind(CatalogSnapshot catalog, TableDef table, IndexDefinition definition)
    {
        BoundRange range = Binder.TableSource(table).Range;
        catalog = catalog.Along(SearchPath.Plain(catalog.Namespaces, (catalog.FindSchema(table.SchemaOid) ?? SchemaDef.Public).Database, isOfTexts: true));
        return new IndexExpressions(
            [.. definition.Keys.Select(key => key.IsImaged ? KeyImages.Of(ValueOf(key)) : ValueOf(key))],
            definition.Predicate is null ? null : Bind(catalog, range, definition.Predicate, isPredicate: true));

        BoundExpression ValueOf(IndexKey key) =>
            key.Text is null ? range.ValueOf(key.Ordinal) : Bind(catalog, range, key.Text, isPredicate: false);
    }

    /// <summary>Binds a stored text, by no session's settings.</summary>
    public static BoundExpression Bind(CatalogSnapshot catalog, BoundRange range, string text, bool isPredicate) =>
        new Binder(catalog.OfTexts, FunctionTable.BuiltIn, new EvaluationContext(TypeContext.Default)).BindIndexExpression(SqlParser.ParseExpression(text), range, isPredicate);

    /// <summary>The keys, then the predicate.</summary>
    public IEnumerable<BoundExpression> All => Predicate is null ? Keys : Keys.Append(Predicate);

    /// <summary>The same over another range of the table.</summary>
    public IndexExpressions Over(BoundRange range) => Map(e => ExpressionRewriter.Rewrite(e, node => node is BoundColumn column ? range.ValueOf(column.Column) : null));

    public IndexExpressions Map(Func<BoundExpression, BoundExpression> change) => new([.. Keys.Select(change)], Predicate is null ? null : change(Predicate));

    /// <summary>What each key field of the index holds (<see cref="KeyFields"/>). Outside of the predicate no key is computed: it might fail there.</summary>
    public IEnumerable<(int Ordinal, BoundExpression Value)> Fields(TableDef table, IReadOnlyList<IndexPart> parts)
    {
        IEnumerable<BoundExpression> values = Predicate is null ? Keys : Keys.Prepend(BoundConstant.True);
        foreach ((IndexPart part, BoundExpression key) in parts.Zip(values).Where(pair => table.Columns[pair.First.Ordinal].IsKeyField))
        {
            // In an index of release 0.2.0, citext was text.
            BoundExpression value = key.Type == SqlType.Citext && table.Columns[part.Ordinal].Type == SqlType.Text
                ? new BoundCast(key, SqlType.Text, CastTable.Get(key.Type, SqlType.Text, CastContext.Implicit))
                : key;
            yield return (part.Ordinal, Predicate is null ? value : new BoundCase(null, null, [new BoundWhen(Predicate, value)], null, value.Type));
        }
    }
}
