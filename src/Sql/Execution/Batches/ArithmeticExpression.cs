using System.Runtime.Intrinsics;
using Picodata.Core;
using Picodata.Sql.Functions;

namespace Picodata.Sql.Execution;

/// <summary>Sum, difference or product of integers or of numerics. A batch that might overflow 64 bits is left to the function.</summary>
internal sealed class ArithmeticExpression(ResolvedFunction function, BatchExpression left, BatchExpression right)
    : BatchExpression(left.Kind, BatchTraits.Failing + left.Traits + right.Traits)
{
    private readonly char sign = function.Name[0];

    public override BatchColumn Evaluate(Batch batch)
    {
        BatchColumn first = batch.Column(left), second = batch.Column(right);
        if (!Fits(batch, ref first, ref second))
        {
            BatchColumn exact = batch.NewColumn(Kind);
            for (int i = 0; i < batch.Count; i++)
            {
                exact.Set(i, function.Invoke([first[i], second[i]], batch.Worker.Context.Evaluation));
            }

            return exact;
        }

        BatchColumn result = batch.NewColumn(Kind, first.Form);
        result.Nulls = first.Nulls | second.Nulls;
        result.Scale = sign == '*' ? first.Scale + second.Scale : first.Scale;
        for (int i = 0; i < batch.Count; i += Vector256<long>.Count)
        {
            Vector256<long> a = Vector256.Create(first.Bits, i), b = Vector256.Create(second.Bits, i);
            (sign == '*' ? a * b : sign == '+' ? a + b : a - b).CopyTo(result.Bits, i);
        }

        for (int i = 0; i < batch.Count && Kind == DatumKind.Numeric; i += Vector256<int>.Count)
        {
            Vector256<int> a = Vector256.Create(first.Sizes, i), b = Vector256.Create(second.Sizes, i);
            (sign == '*' ? a + b : Vector256.Max(a, b)).CopyTo(result.Sizes, i);
        }

        return result;
    }

    private bool Fits(Batch batch, ref BatchColumn first, ref BatchColumn second)
    {
        if (sign != '*')
        {
            return (Kind == DatumKind.Int || Decimals.TryMatch(batch, ref first, ref second))
                && Math.Max(Decimals.Width(first, batch.Count), Decimals.Width(second, batch.Count)) < 62;
        }

        if (Kind == DatumKind.Numeric)
        {
            if (Decimals.From(batch, first) is not { } a || Decimals.From(batch, second) is not { } b || a.Scale + b.Scale > Decimals.MostScale)
            {
                return false;
            }

            (first, second) = (a, b);
        }

        return Decimals.Width(first, batch.Count) + Decimals.Width(second, batch.Count) <= 62;
    }
}

/// <summary>The cast of an integer to numeric.</summary>
internal sealed class IntegerAsNumericExpression(BatchExpression integer) : BatchExpression(DatumKind.Numeric, BatchTraits.Plain + integer.Traits)
{
    public override BatchColumn Evaluate(Batch batch) => Decimals.From(batch, batch.Column(integer))!;
}
