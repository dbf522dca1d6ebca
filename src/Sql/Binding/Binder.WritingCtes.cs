using Picodata.Core;
using Picodata.Sql.Parsing;

namespace Picodata.Sql;

// INSERT, UPDATE and DELETE as items of WITH.
public sealed partial class Binder
{
    /// <summary>Those that were met, at any depth.</summary>
    private readonly List<(BoundStatement Write, CommonTable Syntax)> writingCtes = [];

    private void CheckWritingCtes(BoundStatement statement)
    {
        foreach ((BoundStatement write, CommonTable syntax) in writingCtes)
        {
            BoundCte cte = statement.Ctes.FirstOrDefault(item => ReferenceEquals(item.Query, write))
                ?? throw Error(SqlStates.FeatureNotSupported, "WITH clause containing a data-modifying statement must be at the top level", syntax.Position);
            if (cte.References > 0 && write.ResultColumns is null)
            {
                throw Error(SqlStates.FeatureNotSupported, $"WITH query \"{cte.Name}\" does not have a RETURNING clause", syntax.Position);
            }

            // the cluster decides on their rows, one statement at a time
            if (accesses.Exists(access => access is { Writes: true, Relation: TableDef { IsSystem: true } }))
            {
                throw Error(SqlStates.FeatureNotSupported, "data-modifying WITH cannot write system tables", syntax.Position);
            }
        }
    }
}
