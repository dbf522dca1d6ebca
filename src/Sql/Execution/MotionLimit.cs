using Picodata.Core;
using Picodata.Storage;

namespace Picodata.Sql.Execution;

/// <summary>How many rows may move between instances at once, for one part of a plan (<c>sql_motion_row_max</c>).</summary>
/// <param name="Max">0 for any number.</param>
/// <param name="IsWished">Somebody has set it: more is an error. The default only decides what is brought to other places.</param>
internal readonly record struct MotionLimit(long Max, bool IsWished)
{
    /// <summary>Allows no more than was wished.</summary>
    public void Check(long rows)
    {
        if (IsWished && Max > 0 && rows > Max)
        {
            throw new DbException(SqlStates.ProgramLimitExceeded, $"Exceeded maximum number of rows ({Max}) in virtual table: {rows}",
                hint: "rows that are joined by the distribution keys of their tables do not move; OPTION (SQL_MOTION_ROW_MAX = n) raises the limit, and 0 removes it");
        }
    }

    /// <summary>The same rows, counted.</summary>
    public IndexCursor Count(IndexCursor rows) => IsWished && Max > 0 ? new Counted(rows, this) : rows;

    /// <summary>The same rows, counted.</summary>
    public RowSource Count(RowSource rows) => new CountedRows(rows, this);

    private sealed class CountedRows(RowSource rows, MotionLimit limit) : RowSource(rows.Width)
    {
        private long count;

        public override bool MoveNext()
        {
            if (!rows.MoveNext())
            {
                return false;
            }

            limit.Check(++count);
            Row = rows.Row;
            return true;
        }

        internal override void Rescan()
        {
            count = 0;
            rows.Rescan();
        }

        public override void Dispose() => rows.Dispose();
    }

    private sealed class Counted(IndexCursor rows, MotionLimit limit) : IndexCursor
    {
        private long count;

        public override ReadOnlySpan<byte> Current => rows.Current;

        public override bool MoveNext()
        {
            if (!rows.MoveNext())
            {
                return false;
            }

            limit.Check(++count);
            return true;
        }

        public override void Dispose() => rows.Dispose();
    }
}
