using System.Globalization;

namespace Picodata.Storage.Files;

/// <summary>
/// Who has written the rows of an instance, from its first one on, as a line in the header of each snapshot and log:
/// <code>
/// Lines: 5f3a9c12:0 77ab01cd:1234
/// </code>
/// A line begins whenever a database is opened, and writes all rows until the next one begins. Here 5f3a9c12 wrote rows 1 to 1234 (counted as in the names of files), and 77ab01cd those behind them, the
/// file with this header too. So files are of one history when they say the same of every row that both know of; two processes that went on from copies of the same files do not.
/// The oldest lines of a long list are left out: of their rows nothing is known then. Immutable.
/// </summary>
public sealed class HistoryLines
{
    private const string Key = "Lines: ";
    private const int Capacity = 24;

    /// <summary>Of files that tell nothing: those of earlier releases, and Tarantool's.</summary>
    public static readonly HistoryLines Unknown = new([]);

    private readonly Line[] lines;

    private HistoryLines(Line[] lines) => this.lines = lines;

    /// <summary>The line that wrote the file, and whatever follows in it; null when that is unknown.</summary>
    public Line? Own => lines.Length > 0 ? lines[^1] : null;

    /// <summary>What a file's header says.</summary>
    public static HistoryLines Of(LogHeader header)
    {
        string? text = header.OtherLines.FirstOrDefault(line => line.StartsWith(Key, StringComparison.Ordinal));
        if (text is null)
        {
            return Unknown;
        }

        string[] parts = text[Key.Length..].Split(' ');
        var lines = new Line[parts.Length];
        for (int i = 0; i < parts.Length; i++)
        {
            string[] pair = parts[i].Split(':');
            if (pair.Length != 2 || !uint.TryParse(pair[0], NumberStyles.AllowHexSpecifier, CultureInfo.InvariantCulture, out uint id) || !long.TryParse(pair[1], NumberStyles.None, CultureInfo.InvariantCulture, out long begin))
            {
                return Unknown;
            }

            lines[i] = new Line(id, begin);
        }
        return new HistoryLines(lines);
    }

    /// <summary>The lines of a process that goes on behind row <paramref name="begin"/>. One that has written nothing is forgotten.</summary>
    public HistoryLines Continue(long begin, uint id) => new([.. lines.Where(line => line.Begin < begin).TakeLast(Capacity - 1), new Line(id, begin)]);

    /// <summary>Who wrote a row; null when that is unknown.</summary>
    public Line? WriterOf(long row)
    {
        int index = Array.FindLastIndex(lines, line => line.Begin < row);
        return index < 0 ? null : lines[index];
    }

    /// <summary>
    /// How far a log that begins behind row <paramref name="row"/> can go here when <paramref name="writer"/> writes it: up to the last row before somebody else writes; null when that is not known to happen.
    /// </summary>
    public long? EndOf(Line? writer, long row)
    {
        if (WriterOf(row + 1) is { } known && known != writer)
        {
            return row;
        }

        int next = Array.FindIndex(lines, line => line.Begin > row);
        return next < 0 ? null : lines[next].Begin;
    }

    /// <summary>The header's line.</summary>
    public override string ToString() => Key + string.Join(' ', lines.Select(line => $"{line.Id:x8}:{line.Begin.ToString(CultureInfo.InvariantCulture)}"));

    /// <param name="Id">Drawn when the database was opened.</param>
    /// <param name="Begin">Number of rows before its first one.</param>
    public readonly record struct Line(uint Id, long Begin);
}
