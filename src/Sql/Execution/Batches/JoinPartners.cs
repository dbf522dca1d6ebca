using System.Runtime.CompilerServices;
using Picodata.Sql.Functions;
using Picodata.Sql.Types;
using Picodata.Storage;
using Picodata.Storage.Files;

namespace Picodata.Sql.Execution;

/// <summary>The right side of a join. A partner is a number that names one of its rows, 0 none. Any thread may ask.</summary>
internal abstract class JoinPartners
{
    /// <summary>The first partner of each row.</summary>
    public abstract void Find(Batch left, long[] partners);

    /// <summary>The next one with the same key.</summary>
    public abstract long After(long partner);

    /// <summary>Gives a batch the references of each row's partner.</summary>
    public abstract void Attach(Batch pairs, long[] partners);

    protected static RowMask NullsOf(BatchColumn[] keys)
    {
        RowMask nulls = default;
        foreach (BatchColumn key in keys)
        {
            nulls |= key.Nulls;
        }

        return nulls;
    }
}

/// <summary>Rows of a table, by the leading parts of an index.</summary>
/// <param name="isUnique">A key has one row at most.</param>
internal sealed class IndexPartners(IndexLookups index, BatchInput table, BatchExpression[] key, ColumnCodec[] codecs, bool isUnique) : JoinPartners
{
    [SkipLocalsInit]
    public override void Find(Batch left, long[] partners)
    {
        BatchColumn[] values = Array.ConvertAll(key, left.Column);
        RowMask nulls = NullsOf(values);
        MsgPackWriter keys = left.Worker.Buffers.Keys;
        Span<int> ends = stackalloc int[Batch.Size];
        keys.Clear();
        for (int i = 0; i < left.Count; i++)
        {
            if (!nulls.Has(i))
            {
                keys.WriteArrayHead(values.Length);
                for (int part = 0; part < values.Length; part++)
                {
                    codecs[part].Write(values[part][i], keys);
                }
            }

            ends[i] = keys.WrittenSpan.Length;
        }

        index.Find(keys.WrittenSpan, ends[..left.Count], partners);
    }

    public override long After(long partner) => isUnique ? 0 : index.Next(partner);

    public override void Attach(Batch pairs, long[] partners)
    {
        long[] rows = pairs.Add(table);
        for (int i = 0; i < pairs.Count; i++)
        {
            rows[i] = partners[i] == 0 ? table.Missing : IndexLookups.RowAt(partners[i]);
        }
    }
}

/// <summary>The rows of a pipeline in a hash table, as references. Without keys all rows are partners.</summary>
/// <param name="leftKeys">In the forms of the right ones.</param>
/// <param name="isNullAware">For NOT IN: a NULL on one side matches every row of the other.</param>
internal sealed class HashedPartners(BatchInput[] inputs, BatchExpression[] leftKeys, BatchExpression[] rightKeys, bool isNullAware) : JoinPartners
{
    private readonly KeyTable keys = new(rightKeys);
    private readonly List<long>[] references = Array.ConvertAll(inputs, input => new List<long> { input.Missing });

    /// <summary>For each key its first and last row, and for each row the next of its key.</summary>
    private readonly List<int> first = [], last = [], next = [0];

    private bool hasNull;

    public void Fill(BatchSource source, MemoryAccount account)
    {
        Span<int> numbers = stackalloc int[Batch.Size];
        for (long charged = 0; source.Next() is { } batch;)
        {
            Batch rows = batch.Pick(batch.All - NullsOf(Array.ConvertAll(rightKeys, batch.Column)));
            hasNull |= rows != batch;
            if (rows.Count > 0)
            {
                keys.Find(keys.KeysOf(rows, rightKeys), numbers[..rows.Count], adds: true);
                Link(rows, numbers[..rows.Count]);
            }

            long held = keys.Bytes + (8L * first.Capacity) + ((4L + (8 * inputs.Length)) * next.Capacity);
            account.Charge(held - charged);
            charged = held;
        }
    }

    [SkipLocalsInit]
    public override void Find(Batch left, long[] partners)
    {
        if (leftKeys.Length == 0)
        {
            partners.AsSpan().Fill(first.Count == 0 ? 0 : first[0]);
            return;
        }

        // NULL finds nothing, for no such key was added
        Span<int> numbers = stackalloc int[Batch.Size];
        BatchColumn[] values = keys.KeysOf(left, leftKeys);
        keys.Find(values, numbers[..left.Count], adds: false);
        for (int i = 0; i < left.Count; i++)
        {
            partners[i] = numbers[i] < 0 ? 0 : first[numbers[i]];
        }

        for (int i = 0; isNullAware && i < left.Count; i++)
        {
            partners[i] = hasNull || (first.Count > 0 && values[0].Nulls.Has(i)) ? 1 : partners[i];
        }
    }

    public override long After(long partner) => next[(int)partner];

    public override void Attach(Batch pairs, long[] partners)
    {
        for (int input = 0; input < inputs.Length; input++)
        {
            (long[] rows, List<long> all) = (pairs.Add(inputs[input]), references[input]);
            for (int i = 0; i < pairs.Count; i++)
            {
                rows[i] = all[(int)partners[i]];
            }
        }
    }

    private void Link(Batch rows, ReadOnlySpan<int> numbers)
    {
        for (int input = 0; input < inputs.Length; input++)
        {
            references[input].AddRange(rows.RowsOf(inputs[input]).AsSpan(0, rows.Count));
        }

        foreach (int key in numbers)
        {
            if (key == first.Count)
            {
                first.Add(next.Count);
                last.Add(next.Count);
            }
            else
            {
                last[key] = next[last[key]] = next.Count;
            }

            next.Add(0);
        }
    }
}

/// <summary>A text as a datum, for a key whose other side is no stored text.</summary>
internal sealed class PlainKeyExpression(BatchExpression key) : BatchExpression(key.Kind, key.Traits)
{
    public override BatchColumn Evaluate(Batch batch) => batch.Column(key);
}
