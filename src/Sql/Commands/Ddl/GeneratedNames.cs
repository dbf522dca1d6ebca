using System.Text;
using Picodata.Sql.Parsing;

namespace Picodata.Sql.Commands;

/// <summary>The names that indexes, constraints and sequences get from their tables, such as <c>orders_customer_id_fkey</c>.</summary>
internal static class GeneratedNames
{
    /// <summary>
    /// Under PostgreSQL's rules, shortens such a name to 63 bytes as PostgreSQL does. The last word stays, and the longer of the table's
    /// name and the columns' names gives way.
    /// </summary>
    public static string Fit(DdlContext context, string table, string name)
    {
        if (!context.Evaluation.Types.Rules.ArePostgres || Encoding.UTF8.GetByteCount(name) <= PostgresText.MostNameBytes
            || !name.StartsWith(table + "_", StringComparison.Ordinal))
        {
            return name;
        }

        int last = name.LastIndexOf('_');
        string columns = last > table.Length ? name[(table.Length + 1)..last] : "", separator = columns.Length > 0 ? "_" : "";
        int room = PostgresText.MostNameBytes - (name.Length - last) - separator.Length;
        int forColumns = Math.Min(Encoding.UTF8.GetByteCount(columns), Math.Max(room / 2, room - Encoding.UTF8.GetByteCount(table)));
        return PostgresText.Cut(table, room - forColumns) + separator + PostgresText.Cut(columns, forColumns) + name[last..];
    }

    /// <summary>The name of a check without its number. PostgreSQL puts a column into it when the condition reads no other.</summary>
    /// <param name="writtenAt">The column in whose definition the check stands, or null.</param>
    public static string OfCheck(DdlContext context, string table, Expr condition, string? writtenAt)
    {
        string? column = !context.Evaluation.Types.Rules.ArePostgres ? writtenAt
            : ColumnNames.In(condition) is { Count: 1 } read ? read.Single()
            : null;
        return column is null ? $"{table}_check" : $"{table}_{column}_check";
    }
}
