namespace Picodata.Sql.Commands;

/// <summary>The first table of a tier is being made: the session has the cluster take that down (<see cref="IShards.ClaimAsync"/>), and runs the statement again.</summary>
internal sealed class TierUnclaimedException(string tier) : Exception
{
    public string Tier => tier;
}
