namespace Picodata.Sql.Plans;

/// <summary>Ties the outer rows that are read ahead to the probes that use them. It has only its identity.</summary>
internal sealed class RowWindow;

/// <summary>
/// Another way to compute a part of a correlated subquery, which reads one spread table by a key of its outer row. One request fetches the
/// rows of many outer rows' keys, and the coordinator computes over these (docs/internals/fragments.md).
/// </summary>
/// <param name="Local">The part as the planner has made it. It ends in <paramref name="Scan"/>.</param>
/// <param name="Key">The values of the leading parts of the scan's index.</param>
/// <param name="Bindings">The cells that an outer row sets, and their slots there.</param>
internal sealed record KeyProbe(
    PlanNode Local, TableScanNode Scan, TableIndex Index, IReadOnlyList<BoundExpression> Key, (int Cell, int Slot)[] Bindings,
    RowWindow Window);
