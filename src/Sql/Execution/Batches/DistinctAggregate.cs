using System.Diagnostics;
using System.Runtime.CompilerServices;
using Picodata.Core;

namespace Picodata.Sql.Execution;

/// <summary>Gives another aggregate the first row with each combination of arguments in each group.</summary>
internal sealed class DistinctAggregate(BatchAggregate inner, BatchExpression[] arguments) : BatchAggregate
{
    private readonly KeyTable seen = new([.. arguments.Select(KeyTable.PartFor), (DatumKind.Int, ColumnForm.Bits)]);

    public override long Bytes => seen.Bytes + inner.Bytes;

    public override void Reserve(int groups) => inner.Reserve(groups);

    [SkipLocalsInit]
    public override void Add(Batch batch, ReadOnlySpan<int> groups)
    {
        BatchColumn ofGroups = batch.NewColumn(DatumKind.Int);
        for (int i = 0; i < groups.Length; i++)
        {
            ofGroups.Bits[i] = groups[i];
        }

        Span<int> numbers = stackalloc int[Batch.Size];
        int next = seen.Count;
        seen.Find([.. seen.KeysOf(batch, arguments), ofGroups], numbers[..groups.Length], adds: true);
        RowMask firsts = default;
        for (int i = 0; next < seen.Count; i++)
        {
            if (numbers[i] == next)
            {
                firsts.Add(i);
                next++;
            }
        }

        inner.AddSome(batch, firsts, groups);
    }

    public override void Merge(BatchAggregate other, int first, ReadOnlySpan<int> groups) =>
        throw new UnreachableException("one table holds all groups of a DISTINCT aggregate");

    public override Datum Finish(int group) => inner.Finish(group);

    public override void Release() => inner.Release();
}
