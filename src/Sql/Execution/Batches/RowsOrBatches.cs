namespace Picodata.Sql.Execution;

/// <summary>Chooses the form of a node when its first row is wanted. How long a range between parameters is, the planner can only guess.</summary>
internal sealed class RowsOrBatches(int width, Func<RowSource> open) : RowSource(width)
{
    private RowSource? chosen;

    internal override bool RowsStay => chosen?.RowsStay == true;

    public override bool MoveNext()
    {
        bool isThere = (chosen ??= open()).MoveNext();
        Row = chosen.Row;
        return isThere;
    }

    public override void Dispose() => chosen?.Dispose();

    internal override void Rescan() => chosen?.Rescan();
}
