using Picodata.Core;
using Picodata.Sql.Plans;

namespace Picodata.Sql.Execution;

/// <summary>The groups of a pipeline's rows, in the order of their first rows, however many threads have read them.</summary>
internal sealed class AggregatedRows(BatchAggregation shape, NodeStatistics? statistics, ExecutionContext context)
    : BatchRows(shape.Keys.Length + shape.Calls.Length, shape.Input, statistics, context)
{
    /// <summary>Threads may all meet the same groups. Beyond so many, tables of their own would multiply the memory.</summary>
    private const int MostGroupsApart = 1 << 16;

    protected override bool MakesRows => true;

    protected override IEnumerable<Datum[]> Read(PreparedPipeline input, BatchRun run)
    {
        Batch room = run.OwnWorker().NewBatch();
        GroupTable groups = run.DisposeAtEnd(new GroupTable(shape, run));
        if (shape.IsSorted)
        {
            return ReadSorted(input.Open(), room, run);
        }

        MorselReaders? readers = shape.Traits.IsSerial ? null : input.OpenParallel();
        groups = readers is null ? groups : ReadParallel(readers, groups, room, run);
        BatchSource source = readers is null ? input.Open() : new GatheredBatches(readers, shape.Input.Inputs, room.Worker);
        while (source.Next() is { } batch)
        {
            groups.Add(batch);
        }

        return groups.Rows(groups.Count, room);
    }

    /// <summary>All groups but the last are complete. They are given out now and then, and the last one begins a new table.</summary>
    private IEnumerable<Datum[]> ReadSorted(BatchSource source, Batch room, BatchRun run)
    {
        var groups = new GroupTable(shape, run);
        try
        {
            for (bool isOver = false; !isOver;)
            {
                while (groups.Count <= Batch.Size / 2 && !isOver)
                {
                    Batch? batch = source.Next();
                    isOver = batch is null;
                    if (batch is not null)
                    {
                        groups.Add(batch);
                    }
                }

                foreach (Datum[] row in groups.Rows(isOver ? groups.Count : groups.Count - 1, room))
                {
                    yield return row;
                }

                if (!isOver)
                {
                    using GroupTable given = groups;
                    groups = new GroupTable(shape, run);
                    groups.Merge(given, given.Count - 1, 1, room);
                }
            }
        }
        finally
        {
            groups.Dispose();
        }
    }

    /// <summary>Each thread fills a table of its own, until that is large or no morsel is left. They are merged morsel by morsel, which keeps the order.</summary>
    private GroupTable ReadParallel(MorselReaders readers, GroupTable merged, Batch room, BatchRun run)
    {
        GroupTable[] tables = [.. readers.All.Select(_ => run.DisposeAtEnd(new GroupTable(shape, run)))];
        List<Stretch>[] stretches = Array.ConvertAll(tables, _ => new List<Stretch>());
        Fill(0, MorselReaders.FirstAlone);
        if (!readers.IsDry)
        {
            readers.RunAll(reader => Fill(reader, int.MaxValue));
        }

        if (stretches.Skip(1).All(found => found.Count == 0))
        {
            return tables[0];
        }

        foreach ((_, GroupTable table, int start, int end) in stretches.SelectMany(found => found).OrderBy(stretch => stretch.Morsel))
        {
            for (int first = start; first < end; first += Batch.Size)
            {
                room.Worker.CheckCancelled();
                merged.Merge(table, first, Math.Min(Batch.Size, end - first), room);
            }
        }

        Array.ForEach(tables, table => table.Dispose());
        return merged;

        void Fill(int number, int morsels)
        {
            (MorselReader reader, GroupTable table, List<Stretch> found) = (readers.All[number], tables[number], stretches[number]);
            while (morsels-- > 0 && table.Count < MostGroupsApart && reader.TryTake())
            {
                long morsel = reader.Morsel;
                while (reader.Next() is { } batch)
                {
                    table.Add(batch);
                }

                if ((found.Count == 0 ? 0 : found[^1].End) is var start && table.Count > start)
                {
                    found.Add(new Stretch(morsel, table, start, table.Count));
                }
            }
        }
    }

    /// <summary>The groups that were new to a table in one morsel.</summary>
    private readonly record struct Stretch(long Morsel, GroupTable Table, int Start, int End);
}
