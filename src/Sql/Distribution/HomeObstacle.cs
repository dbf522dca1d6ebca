namespace Picodata.Sql;

/// <summary>Why a plan can run only at the home, whatever its parameters are.</summary>
/// <param name="Relation">The relation that is the cause.</param>
internal sealed record HomeObstacle(HomeReason Reason, Relation Relation)
{
    public string Message => "the statement runs on the home replicaset: " + Reason switch
    {
        HomeReason.GlobalWrite => $"it writes or locks rows of global table \"{Relation.Name}\"",
        HomeReason.HomeTable => $"only the home has \"{Relation.Name}\"",
        HomeReason.Function => $"it draws from a sequence for many rows of table \"{Relation.Name}\"",
        _ => $"it reads table \"{Relation.Name}\" without its distribution key ({Key}), and is expected to return or write "
            + $"more than {KeyedPlan.MostRows} rows",
    };

    /// <summary>Null when no small change helps.</summary>
    public string? Remedy => Reason switch
    {
        HomeReason.TooLong => $"compare ({Key}) with parameters or constants, or add a LIMIT",
        HomeReason.Function => $"give the sequence a CACHE of at least {KeyedPlan.MostDraws}",
        _ => null,
    };

    private string Key =>
        Relation is TableDef table ? string.Join(", ", table.Distribution.Columns.Select(ordinal => table.Columns[ordinal].Name)) : "";

    /// <summary>Returns the first obstacle among a statement's relations, or null.</summary>
    /// <param name="accesses">Without views.</param>
    public static HomeObstacle? Among(RelationAccess[] accesses)
    {
        foreach ((Relation relation, bool writes) in accesses.Select(access => (access.Relation, access.Writes || access.Locks)))
        {
            HomeReason? reason = KeyedPlan.IsCopied(relation) ? (writes ? HomeReason.GlobalWrite : null)
                : KeyedPlan.StaysAtHome(relation) || relation is TableDef { Spread: not null, View: null } ? null
                : HomeReason.HomeTable;
            if (reason is { } found)
            {
                return new HomeObstacle(found, relation);
            }
        }

        return null;
    }
}
