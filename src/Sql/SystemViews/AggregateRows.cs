using Picodata.Core;
using Picodata.Sql.Functions;

namespace Picodata.Sql.SystemViews;

/// <summary>The rows of pg_aggregate for user-defined aggregates.</summary>
internal static class AggregateRows
{
    public static IEnumerable<Datum[]> Rows(SystemScan scan) =>
        scan.Catalog.StoredFunctions.OfType<StoredAggregate>().Select(aggregate => Row(scan, aggregate));

    private static Datum[] Row(SystemScan scan, StoredAggregate aggregate)
    {
        SqlType[] inputs = CalledAggregate.SampleInputs(aggregate, SqlType.Uuid, scan.Catalog);
        SqlType state = CalledAggregate.StateOf(aggregate, inputs, scan.Catalog);
        return scan.Row()
            .Set("aggfnoid", aggregate.Oid)
            .Set("aggkind", "n")
            .Set("aggtransfn", OidOf(aggregate.Transition, [state, .. inputs]))
            .Set("aggfinalfn", OidOf(aggregate.Final, aggregate.FinalTakesExtra ? [state, .. inputs] : [state]))
            .Set("aggcombinefn", OidOf(aggregate.Combine, [state, state]))
            .Set("aggfinalextra", aggregate.FinalTakesExtra)
            .Set("aggfinalmodify", "r")
            .Set("aggmfinalmodify", "r")
            .Set("aggtranstype", aggregate.StateOid)
            .Set("aggtransspace", aggregate.StateSpace)
            .Set("agginitval", aggregate.InitialState)
            .Done();

        uint OidOf(SupportFunction? support, SqlType[] given) =>
            support is null ? 0 : SupportCall.Resolve(support, given, scan.Catalog).Oid;
    }
}
