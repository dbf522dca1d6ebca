namespace Picodata.Sql.Execution;

/// <summary>A condition that is tested for all rows of a batch at once. Immutable. NOT is compiled into it, so that unknown may count as false.</summary>
internal abstract class BatchCondition(BatchTraits traits)
{
    public BatchTraits Traits => traits;

    /// <summary>The rows for which it is true. The batch has some.</summary>
    public abstract RowMask Test(Batch batch);

    /// <summary>Those of some rows. It raises no error for the others: a policy may hide them.</summary>
    public RowMask TestAmong(Batch batch, RowMask rows)
    {
        int count = rows.Count;
        if (count == 0)
        {
            return rows;
        }

        if (count == batch.Count || (!traits.CanFail && count * 2 > batch.Count))
        {
            return Test(batch) & rows;
        }

        Batch picked = batch.Pick(rows);
        RowMask found = Test(picked), passed = default;
        for (int i = 0; i < count; i++)
        {
            passed.Add(picked.Picks[i], found.Has(i));
        }

        return passed;
    }

    protected static BatchTraits TraitsOf(BatchCondition[] operands) => operands.Aggregate(BatchTraits.Plain, (sum, operand) => sum + operand.Traits);
}

internal sealed class AndCondition(BatchCondition[] operands) : BatchCondition(TraitsOf(operands))
{
    public override RowMask Test(Batch batch)
    {
        RowMask rows = batch.All;
        foreach (BatchCondition operand in operands)
        {
            rows = operand.TestAmong(batch, rows);
        }

        return rows;
    }
}

internal sealed class OrCondition(BatchCondition[] operands) : BatchCondition(TraitsOf(operands))
{
    public override RowMask Test(Batch batch)
    {
        RowMask open = batch.All;
        foreach (BatchCondition operand in operands)
        {
            open -= operand.TestAmong(batch, open);
        }

        return batch.All - open;
    }
}

internal sealed class NullCondition(BatchExpression operand, bool wantsNull) : BatchCondition(BatchTraits.Plain + operand.Traits)
{
    public override RowMask Test(Batch batch) => wantsNull ? batch.All & batch.Column(operand).Nulls : batch.All - batch.Column(operand).Nulls;
}

/// <summary>A boolean expression has this value.</summary>
internal sealed class ValueCondition(BatchExpression operand, bool wanted) : BatchCondition(operand.Traits)
{
    public override RowMask Test(Batch batch)
    {
        BatchColumn values = batch.Column(operand);
        RowMask rows = default;
        for (int i = 0; i < batch.Count; i++)
        {
            rows.Add(i, values.Bits[i] != 0 == wanted);
        }

        return rows - values.Nulls;
    }
}
