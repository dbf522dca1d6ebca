using Picodata.Core;

namespace Picodata.Sql.Execution;

/// <summary>CASE. Each condition sees the rows that are left, each result the rows that it is for.</summary>
/// <param name="branches">The last one has no condition.</param>
internal sealed class CaseExpression(DatumKind kind, (BatchCondition? When, BatchExpression Then)[] branches)
    : BatchExpression(kind, branches.Aggregate(BatchTraits.Plain, (sum, branch) => sum + (branch.When?.Traits ?? default) + branch.Then.Traits))
{
    public override BatchColumn Evaluate(Batch batch)
    {
        var parts = new List<Part>(branches.Length);
        RowMask left = batch.All;
        foreach ((BatchCondition? when, BatchExpression then) in branches)
        {
            RowMask rows = when?.TestAmong(batch, left) ?? left;
            left -= rows;
            if (!rows.IsEmpty)
            {
                Batch picked = batch.Pick(rows);
                parts.Add(new Part(rows, picked, picked.Column(then)));
            }
        }

        BatchColumn result = batch.NewColumn(Kind);
        if (Kind == DatumKind.Numeric && AsDecimals(parts) is { } decimals)
        {
            parts = decimals;
            result.Begin(Kind, ColumnForm.Decimal).Scale = parts[0].Values.Scale;
        }

        parts.ForEach(part => Scatter(part, result));
        return result;
    }

    /// <summary>All parts with one scale; null when a value does not fit.</summary>
    private static List<Part>? AsDecimals(List<Part> parts)
    {
        List<BatchColumn?> columns = parts.ConvertAll(part => Decimals.From(part.Batch, part.Values));
        int scale = columns.Max(column => column?.Scale ?? 0);
        var aligned = new List<Part>(parts.Count);
        for (int i = 0; i < parts.Count; i++)
        {
            if (columns[i] is not { } column || Decimals.Rescale(parts[i].Batch, column, scale) is not { } values)
            {
                return null;
            }

            aligned.Add(parts[i] with { Values = values });
        }

        return aligned;
    }

    private static void Scatter(Part part, BatchColumn result)
    {
        Span<int> rows = stackalloc int[Batch.Size];
        BatchColumn values = part.Values;
        for (int i = 0, count = part.Rows.ListRows(rows); i < count; i++)
        {
            if (result.Form == ColumnForm.Values)
            {
                result.Set(rows[i], values[i]);
                continue;
            }

            result.Nulls.Add(rows[i], values.Nulls.Has(i));
            result.Bits[rows[i]] = values.Bits[i];
            if (result.Form == ColumnForm.Decimal)
            {
                result.Sizes[rows[i]] = values.Sizes[i];
            }
        }
    }

    private sealed record Part(RowMask Rows, Batch Batch, BatchColumn Values);
}
