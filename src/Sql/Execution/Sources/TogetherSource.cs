using Picodata.Core;
using Picodata.Sql.Functions;

namespace Picodata.Sql.Execution;

/// <summary>A compiled <see cref="Plans.TogetherNode"/>.</summary>
/// <param name="Spaces">Of the spread tables.</param>
/// <param name="State">Where the fragment of <paramref name="Plan"/> finds what is brought.</param>
/// <param name="ExchangeState">Where it finds the <see cref="ExchangeRun"/>.</param>
internal sealed record TogetherShape(uint[] Spaces, CompiledNode[] Brought, CompiledNode Plan, CompiledNode Apart, int State, ExchangeShape[] Exchanges, int ExchangeState);

/// <summary>Rows of joins that places make by themselves, if they can at this moment.</summary>
internal sealed class TogetherSource(TogetherShape shape, ExecutionContext context) : RowSource(shape.Plan.Width)
{
    /// <summary>More than this is not sent to every place.</summary>
    private const long MostBytes = 16 << 20;

    private readonly KeptRows kept = new(context);
    private RowSource? chosen;
    private ExchangeRun? exchange;

    public override bool MoveNext()
    {
        chosen ??= ((shape.Exchanges.Length == 0 ? AreTogether() && Bring() : Exchange()) ? shape.Plan : shape.Apart).Open(context);
        if (!chosen.MoveNext())
        {
            exchange?.Dispose();
            return false;
        }

        Row = chosen.Row;
        return true;
    }

    internal override void Rescan() => Dispose();

    public override void Dispose()
    {
        chosen?.Dispose();
        chosen = null;
        exchange?.Dispose();
        exchange = null;
        kept.Clear();
    }

    /// <summary>Has the places send their rows to each other; false when they cannot at this moment, or the rows are too many.</summary>
    private bool Exchange()
    {
        SpreadTable[] spread = context.Spread?.FindAll(shape.Spaces) ?? [];
        if (spread.Length < shape.Spaces.Length || context.Spread!.Transaction.PlacesOfExchange(spread) is not { } places || !Bring())
        {
            return false;
        }

        context.States[shape.ExchangeState] = exchange = new ExchangeRun(places, context);
        if (Array.TrueForAll(shape.Exchanges, next => exchange.TrySend(next, (BroughtRows[])context.States[shape.State]!)))
        {
            return true;
        }

        Dispose();
        return false;
    }

    /// <summary>A table that is not spread any more has its rows here, where those of the others may not be.</summary>
    private bool AreTogether()
    {
        SpreadTable[] spread = context.Spread?.FindAll(shape.Spaces) ?? [];
        return spread.Length == 0 || (spread.Length == shape.Spaces.Length && context.Spread!.Transaction.AreTogether(spread));
    }

    /// <summary>Takes the rows that are to be brought to the places; false when they are too many.</summary>
    private bool Bring()
    {
        long bytes = 0;
        var brought = new BroughtRows[shape.Brought.Length];
        for (int i = 0; i < brought.Length; i++)
        {
            using RowSource source = shape.Brought[i].Open(context);
            int first = kept.Rows.Count;
            while (source.MoveNext())
            {
                context.CheckCancelled();
                Datum[] row = KeptRows.Take(source);
                bytes += StatementMemory.SizeOf(row);
                if (bytes > MostBytes || (context.Motion.Max > 0 && kept.Rows.Count - first >= context.Motion.Max))
                {
                    kept.Clear();
                    return false;
                }

                kept.Add(row);
            }

            brought[i] = new BroughtRows([.. shape.Brought[i].Node.Columns.Select(column => column.Type)], kept.Rows.GetRange(first, kept.Rows.Count - first));
        }

        context.States[shape.State] = brought;
        return true;
    }
}
