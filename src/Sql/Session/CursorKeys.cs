using Picodata.Core;
using Picodata.Sql.Execution;

namespace Picodata.Sql;

/// <summary>The primary keys of a cursor's rows, for WHERE CURRENT OF.</summary>
/// <param name="tables">The <see cref="BoundQuery.CursorTables"/>. Their keys are the last columns of the rows.</param>
internal sealed class CursorKeys(IReadOnlyList<TableDef> tables, StoredResult rows)
{
    private readonly IReadOnlyList<TableDef> tables = tables;
    private readonly StoredResult rows = rows;

    /// <summary>The number of key columns, which the client does not see.</summary>
    public int Width { get; } = tables.Sum(table => table.RowKey.Count());

    /// <summary>One value of the key of the row on which a cursor stands; 24000 when it stands on no row of that table.</summary>
    /// <param name="isHeld">The cursor is of an earlier transaction.</param>
    public static Datum Current(Portal cursor, TableDef table, int part, bool isHeld)
    {
        string? fault = isHeld ? "is held from a previous transaction"
            : cursor.Parts?.Keys?.tables.Count(known => HasSameKey(known, table)) != 1 ? $"is not a simply updatable scan of table \"{table.Name}\""
            : cursor.At < 1 || cursor.At > cursor.Kept!.Count ? "is not positioned on a row"
            : null;
        if (fault is not null)
        {
            throw new DbException(SqlStates.InvalidCursorState, $"cursor \"{cursor.Name}\" {fault}");
        }

        CursorKeys keys = cursor.Parts?.Keys!;
        int first = keys.tables.TakeWhile(known => !HasSameKey(known, table)).Sum(known => known.RowKey.Count());
        return keys.rows[cursor.At - 1][^keys.Width..][first + part];
    }

    /// <summary>The transaction may have altered the table since.</summary>
    private static bool HasSameKey(TableDef known, TableDef table) => known.SpaceId == table.SpaceId && KeyOf(known).SequenceEqual(KeyOf(table));

    private static IEnumerable<(int, DatumKind)> KeyOf(TableDef table) =>
        table.RowKey.Select(ordinal => (ordinal, table.Columns[ordinal].Type.Kind));
}
