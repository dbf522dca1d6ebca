using Picodata.Core;

namespace Picodata.Sql.Execution;

/// <summary>
/// The columns of an updated row that the statement may not have decoded. Only the detail of an error needs them. The default has none.
/// </summary>
/// <param name="old">The row before the update.</param>
internal readonly ref struct UnreadColumns(ReadOnlySpan<byte> old, AssignmentShape[] assignments)
{
    private readonly ReadOnlySpan<byte> old = old;

    /// <summary>Fills the columns that are not assigned, and returns the row.</summary>
    public Datum[] Complete(TableDef table, Datum[] row)
    {
        if (!old.IsEmpty)
        {
            IEnumerable<int> kept = Enumerable.Range(0, table.Columns.Count).Except(assignments.Select(assignment => assignment.Ordinal));
            RowDecoder.InPlace(table, kept).Decode(old, row);
        }

        return row;
    }
}
