namespace Picodata.Sql.Commands;

/// <summary>A statement on the catalog needs all rows of a spread table here, or none anywhere: the session sees to that and runs it again.</summary>
internal sealed class RowsElsewhereException(SpreadTable table, bool dropsRows) : Exception
{
    public SpreadTable Table => table;

    /// <summary>The rows are about to go: they need not be brought.</summary>
    public bool DropsRows => dropsRows;
}
