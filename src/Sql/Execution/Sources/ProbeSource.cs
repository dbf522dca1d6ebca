namespace Picodata.Sql.Execution;

/// <summary>A compiled <see cref="Plans.KeyProbe"/>.</summary>
/// <param name="Key">Over the cells.</param>
/// <param name="Bindings">The cells that an outer row sets, and their slots there.</param>
/// <param name="Window">The state with the <see cref="ComingRows"/>.</param>
/// <param name="State">The state with the <see cref="FetchedRows"/>.</param>
internal sealed record ProbeShape(uint SpaceId, uint IndexId, KeyShape Key, (int Cell, int Slot)[] Bindings, int Window, int State);

/// <summary>For each outer row, runs a plan over rows that were fetched ahead if it can, or else the plan that asks the places.</summary>
internal sealed class ProbeSource(
    FetchedRows fetched, CompiledNode local, Func<ExecutionContext, RowSource> remote, ExecutionContext context) : RowSource(local.Width)
{
    private RowSource? chosen;
    private bool isLocal, hasStarted;

    public static RowSource Open(ProbeShape shape, CompiledNode local, Func<ExecutionContext, RowSource> remote, ExecutionContext context)
    {
        // A fetch would move rows that an administrator's limit keeps at their places.
        if (context.Spread?.Find(shape.SpaceId) is not { } table || !context.Spread.Transaction.CanLookUp(table)
            || context.Motion is { IsWished: true, Max: > 0 })
        {
            return remote(context);
        }

        var fetched = (FetchedRows)(context.States[shape.State] ??= new FetchedRows(shape, table, context));
        return new ProbeSource(fetched, local, remote, context);
    }

    public override bool MoveNext()
    {
        if (!hasStarted)
        {
            Start();
        }

        bool hasRow = chosen!.MoveNext();
        Row = chosen.Row;
        return hasRow;
    }

    public override void Dispose()
    {
        chosen?.Dispose();
        chosen = null;
    }

    internal override void Rescan() => hasStarted = false;

    private void Start()
    {
        bool isFetched = fetched.TrySelect();
        if (chosen is not null && isFetched == isLocal)
        {
            chosen.Rescan();
        }
        else
        {
            Dispose();
            (chosen, isLocal) = (isFetched ? local.Open(context) : remote(context), isFetched);
        }

        hasStarted = true;
    }
}
