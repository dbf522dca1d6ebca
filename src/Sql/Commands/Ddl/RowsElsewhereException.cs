namespace Picodata.Sql.Commands;

/// <summary>A statement on the catalog needs all rows of spread tables here, or none anywhere: the session sees to that and runs it again.</summary>
internal sealed class RowsElsewhereException(IReadOnlyList<SpreadTable> tables, bool dropsRows) : Exception
{
    public IReadOnlyList<SpreadTable> Tables => tables;

    /// <summary>The rows are about to go: they need not be brought.</summary>
    public bool DropsRows => dropsRows;
}
