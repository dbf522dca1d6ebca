using Picodata.Core;
using Picodata.Sql.Execution;
using Picodata.Sql.Functions;
using Picodata.Sql.Types;

namespace Picodata.Sql;

internal enum PortalState { New, Running, Done }

/// <summary>What a cursor keeps beside its rows.</summary>
/// <param name="Fetched">Null when the rows are kept as the client gets them.</param>
/// <param name="Failure">The error of the row after the last kept one. It is raised when the cursor gets there.</param>
internal sealed record CursorParts(CursorKeys Keys, FetchedColumns? Fetched, DbException? Failure)
{
    /// <summary>A FOR loop reads the cursor, so the COMMIT and ROLLBACK of the loop's body leave it open.</summary>
    public bool IsPinned { get; set; }
}

/// <summary>A bound statement that gives its rows in steps; also a cursor of DECLARE.</summary>
internal sealed class Portal(string name, PreparedStatement statement, Datum[] parameters, IReadOnlyList<short> formats) : IPortal
{
    private const int LeastBytes = 256;

    private MemoryShare? share;
    private long taken;

    public string Name { get; } = name;

    public PreparedStatement Statement { get; } = statement;

    public Datum[] Parameters { get; } = parameters;

    public IReadOnlyList<ResultColumn>? Columns { get; set; } = statement.Columns;

    public IReadOnlyList<short> ResultFormats { get; } = formats;

    /// <summary>The <see cref="SessionTransaction.Stamp"/> under which it was opened.</summary>
    public required long Stamp { get; init; }

    public PortalState State { get; set; }

    /// <summary>Its statement while that is open and may return more rows; else null.</summary>
    public OpenStatement? Open { get; set; }

    /// <summary>Its rows, after its statement has ended.</summary>
    public IReadOnlyList<Datum[]>? Kept { get; private set; }

    /// <summary>Next row of <see cref="Kept"/>. For cursors: number of the row that the cursor stands on, 0 before the first.</summary>
    public int At { get; set; }

    /// <summary>Completion tag without the number of rows; ends with a blank when the number is to be added.</summary>
    public string Tag { get; set; } = "";

    /// <summary>The rows that were written; for a query, those that were returned before its last suspension.</summary>
    public long Affected { get; set; }

    /// <summary>A direct block has brought it. The session that ran its statement has counted both in the metrics.</summary>
    public bool IsCarried => Kept is CarriedRows;

    // ---- cursors

    public bool IsCursor { get; init; }

    /// <summary>Null for a portal that DECLARE has not made.</summary>
    public CursorParts? Parts { get; init; }

    public bool IsHold { get; init; }

    public bool IsPinned => Parts is { IsPinned: true };

    public bool IsBinary { get; init; }

    public bool? IsScroll { get; init; }

    public long CreatedAt { get; init; }

    /// <summary>Counts the portal, its statement and its rows until <see cref="Release"/>, which must follow a 53200 too.</summary>
    public void CountIn(MemoryShare memory)
    {
        Statement.Keep(memory);
        share = memory;
        Take(LeastBytes + (sizeof(char) * Name.Length) + StatementMemory.SizeOf(Parameters));
    }

    /// <summary>Holds a stored result, or takes over the rows that a statement has collected. Throws 53200.</summary>
    public void KeepRows(IReadOnlyList<Datum[]> rows, StatementMemory collected)
    {
        if (rows is ResultRange range)
        {
            range.Result.Hold();
        }
        else if (share is not null)
        {
            long bytes = rows.Sum(row => StatementMemory.SizeOf(row));
            collected.HandOver(bytes);
            Take(bytes);
        }

        (Kept, At) = (rows, 0);
    }

    public void Release()
    {
        if (Kept is ResultRange range)
        {
            range.Result.Dispose();
            Kept = null;
        }

        if (share is not null)
        {
            Statement.Release(share);
            share.GiveBack(taken);
            (share, taken) = (null, 0);
        }
    }

    private void Take(long bytes)
    {
        share!.Take(bytes);
        taken += bytes;
    }
}
