using Picodata.Core;
using Picodata.Storage;

namespace Picodata.Sql.Execution;

/// <summary>Rows of a spread table that a statement has found in its view. One request to each place locks all of them.</summary>
internal sealed class FoundRows(SpreadTable table, ExecutionContext context)
{
    /// <summary>Owners answer a batch of locks with the rows, so the width of one batch's rows sets the size of the next.</summary>
    private const int FirstRows = 64, MostRows = 1000, MostBytes = 256 << 10;

    private int most = FirstRows;

    public SpreadTable Table => table;

    /// <summary>As the statement's source has given them.</summary>
    public List<Datum[]> Rows { get; } = [];

    public List<ReadOnlyMemory<byte>> Keys { get; } = [];

    public bool IsFull => Rows.Count >= most;

    /// <summary>Null for a table whose rows are all here.</summary>
    public static FoundRows? Of(uint spaceId, ExecutionContext context) =>
        context.Spread?.Find(spaceId) is { } table ? new FoundRows(table, context) : null;

    public void Add(Datum[] row, ReadOnlySpan<byte> primaryKey)
    {
        Rows.Add(row);
        Keys.Add(primaryKey.ToArray());
    }

    /// <summary>Returns null, or what to wait for before the statement runs again.</summary>
    /// <param name="deletes">The rows will be deleted.</param>
    /// <param name="latest">The newest version of each row.</param>
    public Task? Lock(RowLockMode mode, bool deletes, out IReadOnlyList<ReadOnlyMemory<byte>> latest)
    {
        latest = [];
        if (Keys.Count == 0)
        {
            return null;
        }

        Keys.ForEach(key => context.RequireUnchanged(table.SpaceId, key.Span));
        WriteResult locked = context.Spread!.Transaction.LockAllFound(table, Keys, mode, out latest, deletes);
        most = (int)Math.Clamp((long)MostBytes * Keys.Count / (latest.Sum(tuple => (long)tuple.Length) + 1), 1, MostRows);
        return WriteRun.WaitFor(locked, null, null, context);
    }

    public void Clear()
    {
        Rows.Clear();
        Keys.Clear();
    }
}
