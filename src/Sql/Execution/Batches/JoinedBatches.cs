namespace Picodata.Sql.Execution;

/// <summary>Inner and left joins. Left rows keep their order, and the partners of each theirs.</summary>
internal sealed class JoinedBatches(BatchSource input, JoinPartners partners, BatchCondition? condition, bool keepsLeft, BatchWorker worker) : BatchSource
{
    private readonly Batch pairs = worker.NewBatch();

    /// <summary>For each left row its next partner, and for each pair its partner.</summary>
    private readonly long[] next = worker.Buffers.RentNumbers(), paired = worker.Buffers.RentNumbers();

    private Batch? left;
    private int at;
    private bool hasPartner;

    public override Batch? Next()
    {
        while (true)
        {
            worker.CheckCancelled();
            if (left is null || at == left.Count)
            {
                if ((left = input.Next()) is null)
                {
                    return null;
                }

                partners.Find(left, next);
                at = 0;
            }

            RowMask ends = Pair(left);
            RowMask rows = condition?.TestAmong(pairs, pairs.All - ends) ?? (pairs.All - ends);
            rows = keepsLeft ? rows | Lonely(rows, ends) : rows;
            if (!rows.IsEmpty)
            {
                return pairs.Pick(rows);
            }
        }
    }

    /// <summary>Makes the next pairs. In a left join each left row ends with a pair without partner; gives those.</summary>
    private RowMask Pair(Batch rows)
    {
        int[] picks = pairs.Begin(worker, rows).Picks;
        RowMask ends = default;
        int count = 0, row = at;
        while (row < rows.Count && count < Batch.Size)
        {
            long partner = next[row];
            (picks[count], paired[count]) = (row, partner);
            if (partner != 0)
            {
                next[row] = partner = partners.After(partner);
                row += partner == 0 && !keepsLeft ? 1 : 0;
                count++;
                continue;
            }

            row++;
            if (keepsLeft)
            {
                ends.Add(count++);
            }
        }

        (at, pairs.Count) = (row, count);
        partners.Attach(pairs, paired);
        return ends;
    }

    /// <summary>The ends of those left rows none of whose pairs has passed.</summary>
    private RowMask Lonely(RowMask passed, RowMask ends)
    {
        RowMask lonely = default;
        for (int i = 0; i < pairs.Count; i++)
        {
            bool isEnd = ends.Has(i);
            lonely.Add(i, isEnd && !hasPartner);
            hasPartner = !isEnd && (hasPartner || passed.Has(i));
        }

        return lonely;
    }
}

/// <summary>Semi and anti joins.</summary>
internal sealed class MatchedBatches(BatchSource input, JoinPartners partners, BatchCondition? condition, bool wantsMatch, BatchWorker worker) : BatchSource
{
    private readonly Batch pairs = worker.NewBatch();
    private readonly long[] next = worker.Buffers.RentNumbers(), paired = worker.Buffers.RentNumbers();

    public override Batch? Next()
    {
        while (input.Next() is { } left)
        {
            RowMask matched = Match(left);
            RowMask rows = wantsMatch ? matched : left.All - matched;
            if (!rows.IsEmpty)
            {
                return left.Pick(rows);
            }
        }

        return null;
    }

    /// <summary>Tries partners in rounds, as long as a row has no match. A condition that can fail sees no partner behind the first match.</summary>
    private RowMask Match(Batch left)
    {
        partners.Find(left, next);
        RowMask open = default, matched = default;
        for (int i = 0; i < left.Count; i++)
        {
            open.Add(i, next[i] != 0);
        }

        if (condition is null)
        {
            return open;
        }

        Span<int> rows = stackalloc int[Batch.Size];
        for (int each = 1; open.ListRows(rows) is > 0 and var count; each = condition.Traits.CanFail ? 1 : Math.Min(2 * each, Batch.Size))
        {
            worker.CheckCancelled();
            open = Pair(left, rows[..count], Math.Min(each, Batch.Size / count));
            foreach (int pair in rows[..condition.Test(pairs).ListRows(rows)])
            {
                matched.Add(pairs.Picks[pair]);
            }

            open -= matched;
        }

        return matched;
    }

    /// <summary>Pairs some rows with their next partners; gives those that have more.</summary>
    private RowMask Pair(Batch left, ReadOnlySpan<int> rows, int each)
    {
        int[] picks = pairs.Begin(worker, left).Picks;
        RowMask open = default;
        int count = 0;
        foreach (int row in rows)
        {
            for (int taken = 0; taken < each && next[row] != 0; taken++, count++)
            {
                (picks[count], paired[count]) = (row, next[row]);
                next[row] = partners.After(next[row]);
            }

            open.Add(row, next[row] != 0);
        }

        pairs.Count = count;
        partners.Attach(pairs, paired);
        return open;
    }
}
