using Picodata.Core;
using Picodata.Storage;

namespace Picodata.Sql.Execution;

/// <summary>The left rows of a lookup join whose table has rows at other replicasets. One request finds the partners of many.</summary>
internal sealed class LookupBatches(IndexLookupShape shape, RowSource left, SpreadTable table, ExecutionContext context)
    : RowsAhead(left, shape.ReadAhead, state: null, context)
{
    private readonly List<bool> hasKey = [];
    private readonly Types.TupleWriter writer = new();
    private List<ReadOnlyMemory<byte>> keys = [];
    private IKeyedRows? partners;

    /// <summary>Call this once for each row. Returns null when its key has a NULL.</summary>
    public IndexCursor? OpenPartners() => !hasKey[Position] ? null
        : shape.IsPoint ? partners!.OpenNext()
        : Context.Motion.Count(partners!.OpenNext());

    protected override void Fill()
    {
        hasKey.Clear();
        keys = [];
        base.Fill();
        partners = keys.Count == 0 ? null : Context.Spread!.Transaction.LookUp(table, shape.Scan.IndexId, keys);
    }

    protected override int Prepare(Datum[] row)
    {
        hasKey.Add(shape.Key.TryWrite(row, writer, Context));
        if (!hasKey[^1])
        {
            return 0;
        }

        keys.Add(writer.Written.ToArray());
        return keys[^1].Length;
    }
}
