using Picodata.Storage;

namespace Picodata.Sql.Commands;

/// <summary>Builds the search indexes that one session creates, before their statements end.</summary>
internal sealed class SearchIndexBuilder(SearchIndexes indexes, int session)
{
    public void Build(ITermSource source) => indexes.Build(source, session);
}
