using System.Collections.Concurrent;
using System.Runtime.CompilerServices;
using Picodata.Core;
using Picodata.Sql.Execution;
using Picodata.Storage;

namespace Picodata.Sql;

/// <summary>
/// Statistics of a table's committed rows. A column is sampled when a plan first asks for it. Of a spread table the rows here
/// stand for all; where there are too few, an owner's do. Thread-safe.
/// </summary>
/// <param name="shards">Null where only the rows here count.</param>
internal sealed class TableStatistics(Database database, TableDef table, ISpreadSizes? shards)
{
    private const int SampleRows = 2000, LeastRows = ISpreadSizes.LeastRows, LeastChanges = 20, LongestText = 64;

    /// <summary>Bytes of rows that are decoded for one column at most.</summary>
    private const int SampleBytes = 8 << 20;

    private readonly SpaceStatistics start = database.Statistics(table.SpaceId);
    private readonly long rowsElsewhere = shards?.EstimateRows(table.SpaceId) ?? 0;
    private readonly IReadOnlyList<byte[]>? ofOwner = shards?.SampleOf(table.SpaceId);
    private readonly ConcurrentDictionary<int, ColumnStatistics?> columns = new();
    private volatile bool isDiscarded;

    /// <summary>True after ANALYZE, and when a fifth of the rows has been written since these were begun.</summary>
    public bool IsOutdated
    {
        get
        {
            SpaceStatistics now = database.Statistics(table.SpaceId);
            return isDiscarded || !ReferenceEquals(ofOwner, shards?.SampleOf(table.SpaceId))
                || Math.Max(Math.Abs(now.Writes - start.Writes), Math.Abs(now.Rows - start.Rows)) >= LeastChanges + (start.Rows / 5);
        }
    }

    public void Discard() => isDiscarded = true;

    /// <summary>Null for a table of a few rows, and for types with large or unordered values.</summary>
    public ColumnStatistics? Column(int ordinal) =>
        (ofOwner?.Count ?? 0) + start.Rows < LeastRows ? null : columns.GetOrAdd(ordinal, Sample);

    private ColumnStatistics? Sample(int ordinal)
    {
        SqlType type = table.Columns[ordinal].Type;
        if (type.Kind is DatumKind.Array or DatumKind.Record or DatumKind.Bytes or DatumKind.Custom || type == SqlType.Json)
        {
            return null;
        }

        RowDecoder decoder = RowDecoder.ForColumns(table, [ordinal]);
        var row = new Datum[1];
        var values = new List<Datum>();
        int count = (int)Math.Clamp(SampleBytes * start.Rows / Math.Max(1, start.RowBytes), LeastRows, SampleRows);
        void Take(ReadOnlySpan<byte> tuple)
        {
            decoder.Decode(tuple, row);
            values.Add(row[0].Kind == DatumKind.Text && row[0].AsText.Length > LongestText ? Datum.Text(row[0].AsText[..LongestText]) : row[0]);
        }

        try
        {
            database.Sample(table.SpaceId, count, Take);
            foreach (byte[] tuple in ofOwner ?? [])
            {
                Take(tuple);
            }
        }
        catch (Exception error) when (error is DbException or InvalidDataException)
        {
            // ALTER TABLE has rewritten the rows meanwhile, or one has a value that only its reader should hear of
            return null;
        }

        return values.Count == 0 ? null : new ColumnStatistics(values, start.Rows + rowsElsewhere);
    }
}

/// <summary>The statistics of an instance's tables. They are in memory only and go with a table's definition. Thread-safe.</summary>
/// <param name="shards">Null where only the rows here count.</param>
internal sealed class StatisticsCache(Database database, ISpreadSizes? shards, StatisticsCache? whole = null)
{
    private readonly ConditionalWeakTable<TableDef, TableStatistics> tables = [];

    /// <summary>Those for plans that read at several replicasets. At the home they are the same.</summary>
    public StatisticsCache Whole => whole ?? this;

    /// <summary>Estimates the rows of a table for a plan.</summary>
    public long RowsOf(uint space) => database.Statistics(space).Rows + (shards?.EstimateRows(space) ?? 0);

    public TableStatistics Of(TableDef table)
    {
        if (!tables.TryGetValue(table, out TableStatistics? statistics) || statistics.IsOutdated)
        {
            statistics = new TableStatistics(database, table, shards);
            tables.AddOrUpdate(table, statistics);
        }

        return statistics;
    }

    /// <summary>The next plan samples anew.</summary>
    public void Discard(HashSet<uint> oids)
    {
        foreach ((TableDef table, TableStatistics statistics) in tables)
        {
            if (oids.Contains(table.Oid))
            {
                statistics.Discard();
            }
        }
    }
}
