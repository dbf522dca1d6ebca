using Picodata.Sql.Plans;

namespace Picodata.Sql.Execution;

/// <summary>Subqueries that read a spread table by a key of their outer row, and the outer rows that are read ahead for them.</summary>
internal sealed partial class PlanCompiler
{
    /// <summary>By a window, or by the scan of a probe.</summary>
    private readonly Dictionary<object, int> probeStates = new(ReferenceEqualityComparer.Instance);

    private static FetchedRows? FetchedIn(ExecutionContext context, int? state) =>
        state is { } number ? (FetchedRows)context.States[number]! : null;

    private int StateOf(object part) => probeStates.TryGetValue(part, out int state) ? state : probeStates[part] = NextState();

    private int? FetchedStateOf(TableScanNode scan) => probeStates.TryGetValue(scan, out int state) ? state : null;

    /// <summary>For the rows of the node that has just been compiled.</summary>
    private ReadAhead PaceFor(Demand demand) =>
        scope.IsVolatile || scope.LocksPerRow || (scope.IsRecursive && demand == Demand.Few) ? ReadAhead.None
        : demand == Demand.Few ? ReadAhead.Growing
        : ReadAhead.Full;

    private Func<ExecutionContext, RowSource> WithProbes(PlanNode node, Func<ExecutionContext, RowSource> open)
    {
        Func<ExecutionContext, RowSource> rows = node.Probe is { } probe ? Probe(probe, open) : open;
        if (node.Window is not { } window)
        {
            return rows;
        }

        (int state, ReadAhead pace) = (StateOf(window), PaceFor(DemandOn(node)));
        return context => context.Spread is null ? rows(context) : new RowsAhead(rows(context), pace, state, context);
    }

    private Func<ExecutionContext, RowSource> Probe(KeyProbe probe, Func<ExecutionContext, RowSource> remote)
    {
        var shape = new ProbeShape(
            probe.Scan.Table.SpaceId, probe.Index.Storage.Id, Key(probe.Scan.Table, probe.Index, probe.Key), probe.Bindings,
            StateOf(probe.Window), StateOf(probe.Scan));
        CompiledNode local = Node(probe.Local);

        // Another variant of the plan may have the same scan without a probe.
        probeStates.Remove(probe.Scan);
        return context => ProbeSource.Open(shape, local, remote, context);
    }
}
