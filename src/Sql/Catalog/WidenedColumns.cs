using System.Globalization;
using Picodata.Sql.Types;
using Picodata.Storage;

namespace Picodata.Sql;

/// <summary>
/// Columns of <see cref="NarrowIntegers"/> that were given a larger value, and are bigint since. Each has a row
/// <c>["sql:wide:&lt;space&gt;:&lt;ordinal&gt;:&lt;n&gt;"]</c> in <c>_schema</c>.
///
/// 1. The row is written by the statement that writes the value: they are committed or undone together.
/// 2. Nobody waits for it. The table is not locked, since rows and indexes stay as they are. Who finds the row locked takes the next n.
/// </summary>
internal static class WidenedColumns
{
    public static string Prefix => CatalogKey.WidenedColumn.Prefix;

    /// <summary>The column that a key stands for.</summary>
    public static (uint Space, int Ordinal) ColumnOf(string key)
    {
        string[] parts = key[Prefix.Length..].Split(':');
        return (uint.Parse(parts[0], CultureInfo.InvariantCulture), int.Parse(parts[1], CultureInfo.InvariantCulture));
    }

    /// <summary>Widens a column within the open statement. False when that was done before.</summary>
    public static bool Add(Transaction transaction, uint space, int ordinal)
    {
        for (int n = 0; ; n++)
        {
            WriteOutcome outcome = transaction.Insert(SystemSpaces.Schema, RowBuilder.Key($"{Prefix}{space}:{ordinal}:{n}").Span).Outcome;
            if (outcome != WriteOutcome.MustWait)
            {
                return outcome == WriteOutcome.Done;
            }

            transaction.StopWaiting();
        }
    }
}
