using System.Runtime.ExceptionServices;
using Picodata.Core;
using Picodata.Sql.Functions;
using Picodata.Storage;

namespace Picodata.Sql.Execution;

/// <summary>
/// The left rows of a lookup join whose table has rows at other replicasets. It reads them ahead, so that one request finds the partners
/// of many. An error of data in a later row is raised only when that row is asked for.
/// </summary>
internal sealed class LookupBatches(IndexLookupShape shape, RowSource left, SpreadTable table, ExecutionContext context)
    : RowSource(left.Width)
{
    private const int MostRows = 512, MostBytes = 256 << 10;

    private readonly List<(Datum[] Row, bool HasKey)> rows = [];
    private readonly Types.TupleWriter writer = new();
    private IKeyedRows? partners;
    private ExceptionDispatchInfo? laterError;
    private int next;
    private bool hasEnded;

    internal override bool RowsStay => true;

    public override bool MoveNext()
    {
        if (next == rows.Count && !hasEnded)
        {
            ReadAhead();
        }

        if (next == rows.Count)
        {
            laterError?.Throw();
            return false;
        }

        Row = rows[next++].Row;
        return true;
    }

    /// <summary>Call this once for each row. Returns null when its key has a NULL.</summary>
    public IndexCursor? OpenPartners() => !rows[next - 1].HasKey ? null
        : shape.IsPoint ? partners!.OpenNext()
        : context.Motion.Count(partners!.OpenNext());

    public override void Dispose() => left.Dispose();

    internal override void Rescan()
    {
        rows.Clear();
        (next, hasEnded, laterError) = (0, false, null);
        left.Rescan();
    }

    private void ReadAhead()
    {
        rows.Clear();
        next = 0;
        List<ReadOnlyMemory<byte>> keys = [];
        try
        {
            int most = shape.MayReadAhead ? MostRows : 1;
            for (long bytes = 0; rows.Count < most && bytes < MostBytes && !(hasEnded = !left.MoveNext());)
            {
                context.CheckCancelled();
                Datum[] row = KeptRows.Take(left);
                bool hasKey = shape.Key.TryWrite(row, writer, context);
                if (hasKey)
                {
                    keys.Add(writer.Written.ToArray());
                }

                rows.Add((row, hasKey));
                bytes += StatementMemory.SizeOf(row) + (hasKey ? keys[^1].Length : 0);
            }
        }
        catch (DbException error) when (rows.Count > 0 && DataErrors.Include(error))
        {
            (laterError, hasEnded) = (ExceptionDispatchInfo.Capture(error), true);
        }

        partners = keys.Count == 0 ? null : context.Spread!.Transaction.LookUp(table, shape.Scan.IndexId, keys);
    }
}
