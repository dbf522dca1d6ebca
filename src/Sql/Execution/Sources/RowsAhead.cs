using System.Runtime.ExceptionServices;
using Picodata.Core;
using Picodata.Sql.Functions;

namespace Picodata.Sql.Execution;

/// <summary>How far an operator may read its input before the rows are asked for.</summary>
internal enum ReadAhead
{
    /// <summary>Computing a row has effects.</summary>
    None,

    /// <summary>Few rows may be wanted, so it reads no more ahead than it has given.</summary>
    Growing,

    Full,
}

/// <summary>The batch of rows that an operator is working on, for the subqueries that it evaluates over them.</summary>
internal sealed class ComingRows(IReadOnlyList<Datum[]> rows)
{
    /// <summary>The position of the first row after the current one.</summary>
    public int Next { get; set; }

    public IEnumerable<Datum[]> Later => rows.Skip(Next);

    /// <param name="state">Where the subqueries look; null if there are none.</param>
    public static ComingRows Show(IReadOnlyList<Datum[]> rows, int? state, ExecutionContext context)
    {
        var coming = new ComingRows(rows);
        if (state is { } number)
        {
            context.States[number] = coming;
        }

        return coming;
    }
}

/// <summary>
/// Reads rows before they are asked for, so that one request to another replicaset can serve many. The error of a later row is
/// raised only when that row is asked for.
/// </summary>
internal class RowsAhead : RowSource
{
    public const int MostRows = 512;

    private const int MostBytes = 256 << 10;

    private readonly List<Datum[]> rows = [];
    private readonly RowSource input;
    private readonly ReadAhead pace;
    private readonly ComingRows coming;
    private ExceptionDispatchInfo? laterError;
    private long given, expected;
    private bool hasEnded;

    /// <param name="state">Where subqueries find the rows; null if there are none.</param>
    public RowsAhead(RowSource input, ReadAhead pace, int? state, ExecutionContext context)
        : base(input.Width)
    {
        // A stored function can raise any error, and notices.
        (this.input, this.pace) = (input, pace == ReadAhead.Growing && context.CallsRoutines ? ReadAhead.None : pace);
        (Context, coming) = (context, ComingRows.Show(rows, state, context));
    }

    internal override bool RowsStay => true;

    protected ExecutionContext Context { get; }

    /// <summary>Of the current row in its batch.</summary>
    protected int Position => coming.Next - 1;

    public override bool MoveNext()
    {
        if (coming.Next == rows.Count && !hasEnded)
        {
            Fill();
        }

        if (coming.Next == rows.Count)
        {
            laterError?.Throw();
            return false;
        }

        given++;
        Row = rows[coming.Next++];
        return true;
    }

    public override void Dispose() => input.Dispose();

    internal override void Expect(long rows)
    {
        expected = rows;
        input.Expect(rows);
    }

    internal override void Rescan()
    {
        rows.Clear();
        (coming.Next, given, hasEnded, laterError) = (0, 0, false, null);
        input.Rescan();
    }

    /// <summary>Reads the next batch.</summary>
    protected virtual void Fill()
    {
        rows.Clear();
        coming.Next = 0;
        long most = pace switch { ReadAhead.None => 1, ReadAhead.Growing => Math.Min(given + 1, MostRows), _ => MostRows };
        most = given < expected ? Math.Min(most, expected - given) : most;
        try
        {
            for (long bytes = 0; rows.Count < most && bytes < MostBytes && !(hasEnded = !input.MoveNext());)
            {
                Context.CheckCancelled();
                Datum[] row = KeptRows.Take(input);
                bytes += StatementMemory.SizeOf(row) + Prepare(row);
                rows.Add(row);
            }
        }
        catch (DbException error) when (rows.Count > 0 && IsOfRow(error))
        {
            (laterError, hasEnded) = (ExceptionDispatchInfo.Capture(error), true);
        }
    }

    /// <summary>Computes what else a row needs, and returns its bytes.</summary>
    protected virtual int Prepare(Datum[] row) => 0;

    /// <summary>Beside errors of data, a function can miss a name, a right or a feature, or find a value too large.</summary>
    private static bool IsOfRow(DbException error) =>
        DataErrors.Include(error) || error.SqlState is ['4', '2', ..] or ['3', 'D' or 'F', ..] or ['0', 'A', ..] or ['5', '4', ..];
}
