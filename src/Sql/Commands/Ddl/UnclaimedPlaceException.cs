namespace Picodata.Sql.Commands;

/// <summary>
/// A new table is the first one of its tier or replicaset. The session has the cluster record that (<see cref="IShards.ClaimAsync"/>),
/// and runs the statement again.
/// </summary>
internal sealed class UnclaimedPlaceException(SpreadTable table) : Exception
{
    public SpreadTable Table => table;
}
