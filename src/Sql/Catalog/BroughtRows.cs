using Picodata.Core;

namespace Picodata.Sql;

/// <summary>
/// Rows that come with a fragment, so that a place can join its own rows with them. To the fragment's text they are a relation: <c>"brought"."r0"</c>, with columns <c>c0</c>, <c>c1</c>, ... and last <c>n</c>, their
/// number, which keeps the order that they had at home.
/// </summary>
/// <param name="Types">Of the columns, but for the last.</param>
/// <param name="Rows">With the last column.</param>
internal sealed record BroughtRows(SqlType[] Types, IReadOnlyList<Datum[]> Rows)
{
    /// <summary>The schema; no user can make one of this name.</summary>
    public const string Schema = "brought";

    /// <summary>The relation that stands for rows of these types.</summary>
    /// <param name="number">Its place among those of the fragment.</param>
    public static VirtualTableDef Define(int number, IReadOnlyList<SqlType> types) => new()
    {
        Oid = 0,
        Schema = Schema,
        Name = $"r{number}",
        Columns = [.. types.Select((type, i) => new ColumnDef($"c{i}", type)), new ColumnDef("n", SqlType.Int8)],
        Rows = context => context.Brought[number].Rows,
    };
}
