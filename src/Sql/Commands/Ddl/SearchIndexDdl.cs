using Picodata.Core;
using Picodata.Sql.Execution;
using Picodata.Sql.Parsing;
using Picodata.Sql.SystemViews;

namespace Picodata.Sql.Commands;

/// <summary>The part of CREATE INDEX for indexes that are no trees.</summary>
internal static class SearchIndexDdl
{
    /// <summary>Builds the search indexes of a new index, or tells the client why it has no effect.</summary>
    public static void Build(DdlContext context, uint spaceId, uint indexId, CreateIndexStatement statement)
    {
        if (context.Transaction.Schema.Space(spaceId)!.Index(indexId) is not null)
        {
            if (statement.Items.Any(item => item.OperatorClass is not null))
            {
                context.Notice(SqlStates.SuccessfulCompletion, "operator classes have no effect here: there is one order for each type");
            }

            return;
        }

        context.Reload();
        TableDef table = context.Catalog.FindTableBySpace(spaceId)!;
        TableIndex index = table.UnbuiltIndexes.Single(one => one.Storage.Id == indexId);
        SearchKey[] keys = SearchKey.Of(table, index);
        foreach (SearchKey key in keys)
        {
            context.Evaluation.FindFeature<SearchIndexBuilder>()?.Build(new KeyTerms(table, key));
        }

        if (keys.Length == 0)
        {
            context.Notice(
                SqlStates.SuccessfulCompletion,
                $"index \"{index.Name}\" is kept in the catalog, but is not built or used: {WhyUnused(context, table, index.Definition)}");
        }
    }

    private static string WhyUnused(DdlContext context, TableDef table, IndexDefinition definition)
    {
        var expressions = IndexExpressions.Bind(context.Catalog, table, definition);
        return IndexMethods.IsServedByTree(definition.Method) ? IndexDefinitions.Obstacle(table, definition, expressions) + " here"
            : table.IsInRoot ? "the partition does not have its own storage yet"
            : SearchKey.CallsStoredFunction(expressions) ? "it calls a stored function; index a generated column instead"
            : "only tsvector, jsonb, arrays, ranges, and text with gin_trgm_ops or gist_trgm_ops can be searched";
    }
}
