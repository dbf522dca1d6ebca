using System.Runtime.CompilerServices;
using Picodata.Core;
using Picodata.Sql.Functions;

namespace Picodata.Sql;

/// <summary>One key of a GIN or GiST index. Each such key has a search index of its own (docs/internals/search-indexes.md).</summary>
/// <param name="Expressions">The key and the index's predicate, over a range of the table.</param>
/// <param name="Fields">The ordinals that these read.</param>
/// <param name="Identity">Equal for keys that give equal terms, also in other versions of the catalog.</param>
internal sealed record SearchKey(TableIndex Index, SearchClass Class, IndexExpressions Expressions, int[] Fields, object Identity)
{
    private static readonly ConditionalWeakTable<TableIndex, SearchKey[]> Known = [];

    public BoundExpression Value => Expressions.Keys[0];

    /// <summary>The keys of all of a table's indexes that can be searched.</summary>
    public static IEnumerable<SearchKey> Of(TableDef table) =>
        table.UnbuiltIndexes.Concat(table.ComputedIndexes).SelectMany(index => Of(table, index));

    /// <summary>Empty for an index that is kept only in the catalog.</summary>
    public static SearchKey[] Of(TableDef table, TableIndex index) =>
        index is { IsBuilt: true, IsExclusion: false } || table.IsInRoot ? []
        : Known.GetValue(index, _ => Find(table, index));

    /// <summary>A search index is updated outside of any session, where no stored function can run.</summary>
    public static bool CallsStoredFunction(IndexExpressions expressions) =>
        expressions.All.Any(one => ExpressionRewriter.Any(one, node => node is BoundCall { Function.Definition.Stored: not null }));

    private static SearchKey[] Find(TableDef table, TableIndex index)
    {
        if (index.Definition.Method is not ("gin" or "gist" or "spgist"))
        {
            return [];
        }

        IndexExpressions all;
        try
        {
            all = ExclusionKeys.Declared(index) ?? OfColumns(table, index);
        }
        catch (DbException error) when (!RunningStatement.IsInterruption(error))
        {
            // An index whose text no longer binds must not keep the catalog from loading.
            return [];
        }

        return
        [
            .. from place in Enumerable.Range(0, all.Keys.Count)
               let own = new IndexExpressions([all.Keys[place]], all.Predicate)
               let searchClass = SearchClass.Of(own.Keys[0].Type, index.Keys[place].OperatorClass)
               where searchClass is not null && !CallsStoredFunction(own)
               select Make(table, index, index.Keys[place].Text, searchClass, own),
        ];
    }

    private static IndexExpressions OfColumns(TableDef table, TableIndex index)
    {
        BoundRange range = Binder.TableSource(table).Range;
        return new IndexExpressions([.. index.Keys.Select(key => range.ValueOf(key.Ordinal))], null);
    }

    private static SearchKey Make(TableDef table, TableIndex index, string? text, SearchClass searchClass, IndexExpressions own)
    {
        List<BoundColumn> columns = [];
        object? userType = null;
        foreach (BoundExpression expression in own.All)
        {
            ExpressionRewriter.Visit(expression, node =>
            {
                columns.AddRange(node is BoundColumn column ? [column] : []);
                userType ??= (node.Type.Element ?? node.Type).Definition;
                return true;
            });
        }

        // The values of a user's type can change their meaning without a write, as when a label is renamed.
        string read = string.Join(' ', columns.Select(column => $"{column.Column}:{column.Type.Oid}"));
        var identity = new Sameness(table.SpaceId, searchClass, text, index.Definition.Predicate, read, userType);
        return new SearchKey(index, searchClass, own, [.. columns.Select(column => column.Column).Distinct()], identity);
    }

    private sealed record Sameness(uint SpaceId, SearchClass Class, string? Key, string? Predicate, string Columns, object? UserType);
}
