using Picodata.Core;
using Picodata.Sql.Functions;

namespace Picodata.Sql;

/// <summary>Estimates the bytes of a bound statement. Its text is no measure of them: views expand, and constants are folded.</summary>
internal sealed class BoundSize
{
    private const int NodeBytes = 80, RangeBytes = 256, ColumnBytes = 64;

    public long Bytes { get; private set; }

    public void AddNode() => Bytes += NodeBytes;

    public void AddRange(BoundRange range) => Bytes += RangeBytes + (ColumnBytes * range.Columns.Count);

    /// <param name="operands">The constants that the value replaces.</param>
    public void AddConstant(in Datum value, params ReadOnlySpan<Datum> operands)
    {
        Bytes = Math.Max(0, Bytes + StatementMemory.ReferencedBytes([value]) - StatementMemory.ReferencedBytes(operands));
        StatementMemory.CheckHeapAfter(value);
    }
}
