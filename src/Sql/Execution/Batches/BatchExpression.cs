using System.Text;
using Picodata.Core;
using Picodata.Sql.Types;

namespace Picodata.Sql.Execution;

/// <summary>What is known of an expression, a condition or a step of a pipeline before it runs.</summary>
/// <param name="CanFail">An error may come of a row. Then it is computed only for the rows that would reach it one by one.</param>
/// <param name="IsSerial">It needs the session, and so the statement's thread.</param>
/// <param name="Size">Operations in it.</param>
internal readonly record struct BatchTraits(bool CanFail, bool IsSerial = false, long Size = 1)
{
    public static BatchTraits Plain => new(CanFail: false);

    public static BatchTraits Failing => new(CanFail: true);

    public static BatchTraits operator +(BatchTraits left, BatchTraits right) =>
        new(left.CanFail || right.CanFail, left.IsSerial || right.IsSerial, left.Size + right.Size);

    public BatchTraits With(IEnumerable<BatchExpression> operands) => operands.Aggregate(this, (sum, operand) => sum + operand.Traits);
}

/// <summary>An expression that is computed for all rows of a batch at once. Immutable. Asked through <see cref="Batch.Column"/>.</summary>
internal abstract class BatchExpression(DatumKind kind, BatchTraits traits)
{
    public DatumKind Kind => kind;

    public BatchTraits Traits => traits;

    /// <summary>The form in which its values are hashed and kept as keys.</summary>
    public virtual ColumnForm KeyForm => BatchColumn.PlainForm(kind);

    public abstract BatchColumn Evaluate(Batch batch);
}

/// <summary>The same for all rows of an execution. The statement's thread computes it before the pipeline starts.</summary>
internal sealed class ConstantExpression(DatumKind kind, Evaluator value) : BatchExpression(kind, BatchTraits.Plain)
{
    public Evaluator Value => value;

    public override BatchColumn Evaluate(Batch batch)
    {
        BatchWorker worker = batch.Worker;
        if (!worker.Constants.TryGetValue(this, out BatchColumn? column))
        {
            (Datum known, DbException? error) = worker.Run.Constants[this];
            worker.Constants[this] = column = error is null ? Fill(worker.Buffers.RentColumn(), known) : throw error;
        }

        return column;
    }

    private BatchColumn Fill(BatchColumn column, in Datum known)
    {
        if (known.Kind == DatumKind.Numeric && Decimals.TryDigits(known.AsNumeric, out long digits))
        {
            column.Begin(Kind, ColumnForm.Decimal).Scale = known.AsNumeric.Scale;
            column.Bits.AsSpan().Fill(digits);
            column.Sizes.AsSpan().Fill(column.Scale);
        }
        else if (column.Begin(Kind, KeyForm).Form == ColumnForm.Bits)
        {
            column.Bits.AsSpan().Fill(known.AsInt);
        }
        else
        {
            column.Values.AsSpan().Fill(known);
        }

        column.Nulls = known.IsNull ? RowMask.First(Batch.Size) : default;
        column.ConstantText = known.Kind == DatumKind.Text ? Encoding.UTF8.GetBytes(known.AsText) : null;
        return column;
    }
}

/// <summary>A column of rows that another node has made.</summary>
internal sealed class KeptExpression(DatumKind kind, BatchInput input, int slot) : BatchExpression(kind, BatchTraits.Plain)
{
    public override BatchColumn Evaluate(Batch batch)
    {
        List<Datum[]> rows = batch.Worker.Run.KeptRows[input];
        long[] numbers = batch.RowsOf(input);
        BatchColumn column = batch.NewColumn(Kind);
        for (int i = 0; i < batch.Count; i++)
        {
            column.Set(i, numbers[i] < 0 ? default : rows[(int)numbers[i]][slot]);
        }

        return column;
    }
}

/// <summary>Any expression, by its ordinary evaluator.</summary>
/// <param name="operands">The slots that it reads, in order.</param>
internal sealed class RowByRowExpression(DatumKind kind, Evaluator evaluator, (int Slot, BatchExpression Value)[] operands, bool isSerial)
    : BatchExpression(kind, new BatchTraits(CanFail: true, isSerial).With(operands.Select(operand => operand.Value)))
{
    public override BatchColumn Evaluate(Batch batch)
    {
        var columns = new BatchColumn[operands.Length];
        for (int i = 0; i < columns.Length; i++)
        {
            columns[i] = batch.Column(operands[i].Value);
        }

        var row = new Datum[operands.Length == 0 ? 0 : operands[^1].Slot + 1];
        BatchColumn result = batch.NewColumn(Kind);
        for (int at = 0; at < batch.Count; at++)
        {
            for (int i = 0; i < columns.Length; i++)
            {
                row[operands[i].Slot] = columns[i][at];
            }

            batch.Worker.Run.Context.Evaluation.ThrowIfCancelled();
            result.Set(at, evaluator.Evaluate(row, batch.Worker.Context));
        }

        return result;
    }
}

/// <summary>A date as a number that compares with timestamps as the date does.</summary>
internal sealed class DateAsMomentExpression(BatchExpression date) : BatchExpression(DatumKind.Timestamp, BatchTraits.Plain + date.Traits)
{
    private const long LastDay = Calendar.EndTimestamp / Calendar.MicrosPerDay;

    public override BatchColumn Evaluate(Batch batch)
    {
        BatchColumn days = batch.Column(date), moments = batch.NewColumn(Kind);
        ReadOnlySpan<long> from = days.Bits.AsSpan(0, batch.Count);
        long[] to = moments.Bits;
        for (int i = 0; i < from.Length; i++)
        {
            to[i] = from[i] switch
            {
                Calendar.DateInfinity => Calendar.Infinity,
                Calendar.DateNegativeInfinity => Calendar.NegativeInfinity,
                long day => Math.Min(day, LastDay) * Calendar.MicrosPerDay,
            };
        }

        moments.Nulls = days.Nulls;
        return moments;
    }
}
