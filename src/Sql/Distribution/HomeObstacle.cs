namespace Picodata.Sql;

/// <summary>Why a plan can run only at the home, whatever its parameters are.</summary>
/// <param name="Relation">The relation that is the cause.</param>
internal sealed record HomeObstacle(HomeReason Reason, Relation Relation)
{
    public string Message => "the statement runs on the home replicaset: " + Reason switch
    {
        HomeReason.GlobalWrite => $"it writes or locks rows of global table \"{Relation.Name}\"",
        HomeReason.HomeTable => $"only the home has \"{Relation.Name}\"",
        HomeReason.OtherRows => $"table \"{Relation.Name}\" has another tier or placement than its other tables",
        HomeReason.Function => $"it draws from a sequence for many rows of table \"{Relation.Name}\"",
        _ when !HasKeys(Relation) => $"the distribution key of table \"{Relation.Name}\" rounds or pads values",
        _ => $"it reads table \"{Relation.Name}\" without values of the distribution key ({Key})",
    };

    /// <summary>Null when no small change helps.</summary>
    public string? Remedy => Reason switch
    {
        HomeReason.NoKey when HasKeys(Relation) => $"compare ({Key}) with parameters or constants, also through a join",
        HomeReason.Function => $"give the sequence a CACHE of at least {KeyedPlan.MostDraws}",
        _ => null,
    };

    private string Key =>
        Relation is TableDef table ? string.Join(", ", table.Distribution.Columns.Select(ordinal => table.Columns[ordinal].Name)) : "";

    /// <summary>Returns the first obstacle among a statement's relations, or null.</summary>
    /// <param name="accesses">Without views.</param>
    public static HomeObstacle? Among(RelationAccess[] accesses)
    {
        SpreadTable? first = null;
        foreach ((Relation relation, bool writes) in accesses.Select(access => (access.Relation, access.Writes || access.Locks)))
        {
            HomeReason? reason = KeyedPlan.IsCopied(relation) ? (writes ? HomeReason.GlobalWrite : null)
                : KeyedPlan.StaysAtHome(relation) ? null
                : relation is not TableDef { Spread: { } spread } ? HomeReason.HomeTable
                : !HasKeys(relation) ? HomeReason.NoKey
                : !spread.HasPlacesOf(first ??= spread) ? HomeReason.OtherRows
                : null;
            if (reason is { } found)
            {
                return new HomeObstacle(found, relation);
            }
        }

        return null;
    }

    /// <summary>True when a statement's values tell the bucket. The key's columns must neither round nor pad.</summary>
    private static bool HasKeys(Relation relation) =>
        relation is TableDef { View: null } table
        && table.RoutingKey.Select(ordinal => table.Columns[ordinal])
            .All(column => column.TypeModifier < 0 || column.Type == Core.SqlType.Varchar);
}
