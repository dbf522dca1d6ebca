using Picodata.Core;
using Picodata.Sql.Functions;

namespace Picodata.Sql.Execution;

/// <summary>Tracks the memory of a plan during compilation: the bytes that it retains, and the values that it can hold at once.</summary>
internal sealed class CompiledSize
{
    private const int EvaluatorBytes = 80, OperatorBytes = 640;

    /// <summary>So few values cannot exhaust the heap, and most plans compute no more.</summary>
    private const int UnwatchedValues = 4;

    private int values;

    /// <summary>An estimate for the physical plan and its compiled form.</summary>
    public long Bytes { get; private set; }

    public void AddEvaluator() => Bytes += EvaluatorBytes;

    public void AddOperator() => Bytes += OperatorBytes;

    public void AddConstant(in Datum value)
    {
        Bytes += StatementMemory.ReferencedBytes([value]);
        StatementMemory.CheckHeapAfter(value);
    }

    /// <summary>Adds a check of the heap to an evaluator whose results can be large.</summary>
    public Evaluator Watch(Evaluator evaluator, SqlType result) =>
        result.Kind is DatumKind.Text or DatumKind.Bytes or DatumKind.Array or DatumKind.Record or DatumKind.Custom
            && ++values > UnwatchedValues
            ? new HeapCheckEvaluator(evaluator)
            : evaluator;

    private sealed class HeapCheckEvaluator(Evaluator inner) : Evaluator
    {
        public override Datum Evaluate(Datum[] row, ExecutionContext context)
        {
            Datum value = inner.Evaluate(row, context);
            StatementMemory.CheckHeapAfter(value);
            return value;
        }
    }
}
