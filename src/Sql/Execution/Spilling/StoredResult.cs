using Picodata.Core;

namespace Picodata.Sql.Execution;

/// <summary>
/// The rows of a query that outlive its statement, as those of a cursor do. They are freed when their last holder disposes of them.
/// </summary>
internal sealed class StoredResult : IDisposable
{
    private readonly SessionPages budget;
    private readonly PagedRows rows;
    private int holders = 1;

    private StoredResult(int width, ExecutionContext context)
    {
        budget = new SessionPages(context);
        rows = new PagedRows(width, budget);
    }

    public int Count => rows.Count;

    public DbException? Failure { get; private set; }

    /// <summary>Reading a row may read the disk, and can fail with the errors of a temporary file or with 53200.</summary>
    public ReadOnlySpan<Datum> this[int row] => rows[row];

    /// <summary>Reads the remaining rows of a statement. The caller is the first holder.</summary>
    /// <param name="keepsFailure">An error about a value ends the rows, and becomes <see cref="Failure"/>.</param>
    public static StoredResult Read(RowSource source, ExecutionContext context, bool keepsFailure = false)
    {
        var result = new StoredResult(source.Width, context);
        try
        {
            while (source.MoveNext())
            {
                result.rows.Add(source.Current);
            }

            return result;
        }
        catch (DbException error) when (keepsFailure && error.SqlState[..2] is "21" or "22")
        {
            result.Failure = error;
            return result;
        }
        catch
        {
            result.Dispose();
            throw;
        }
    }

    /// <summary>Adds a holder, which must call <see cref="Dispose"/> too.</summary>
    public void Hold() => holders++;

    public void Dispose()
    {
        if (--holders == 0)
        {
            rows.Dispose();
            budget.Dispose();
        }
    }
}
