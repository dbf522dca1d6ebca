using System.Globalization;

namespace Picodata.Storage.Files;

/// <summary>
/// The header line <c>Renumbered: 412 411</c> of a snapshot whose first rows were rewritten and whose other blocks were copied from another
/// snapshot. The copied rows keep the numbers that they had there.
/// </summary>
/// <param name="Row">The position of the first copied row in this file, from 0.</param>
/// <param name="Number">The number that this row carries.</param>
public sealed record RowRenumbering(long Row, long Number)
{
    private const string Key = "Renumbered:";

    /// <summary>Null if the header has no such line.</summary>
    public static RowRenumbering? Of(LogHeader header) =>
        header.OtherLines.FirstOrDefault(line => line.StartsWith(Key, StringComparison.Ordinal))?.Split(' ') is [Key, var row, var number]
        && long.TryParse(row, CultureInfo.InvariantCulture, out long position)
        && long.TryParse(number, CultureInfo.InvariantCulture, out long carried)
            ? new RowRenumbering(position, carried)
            : null;

    /// <summary>The number that the row at a position must carry.</summary>
    public long NumberOf(long row) => row < Row ? row : row - Row + Number;

    public string ToHeader() => string.Create(CultureInfo.InvariantCulture, $"{Key} {Row} {Number}");
}
