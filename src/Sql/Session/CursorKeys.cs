using Picodata.Core;

namespace Picodata.Sql;

/// <summary>The primary keys of a cursor's rows, for WHERE CURRENT OF.</summary>
internal sealed class CursorKeys
{
    private readonly IReadOnlyList<TableDef> tables;

    /// <summary>Row after row.</summary>
    private readonly List<Datum> values = [];

    /// <summary>Takes the keys of <see cref="BoundQuery.CursorTables"/> off the ends of the rows.</summary>
    public CursorKeys(IReadOnlyList<TableDef> tables, List<Datum[]> rows)
    {
        this.tables = tables;
        Width = tables.Sum(table => table.RowKey.Count());
        for (int i = 0; Width > 0 && i < rows.Count; i++)
        {
            values.AddRange(rows[i].AsSpan(^Width));
            rows[i] = rows[i][..^Width];
        }
    }

    /// <summary>Columns that were taken off.</summary>
    public int Width { get; }

    /// <summary>One value of the key of the row on which a cursor stands; 24000 when it stands on no row of that table.</summary>
    /// <param name="isHeld">The cursor is of an earlier transaction.</param>
    public static Datum Current(Portal cursor, TableDef table, int part, bool isHeld)
    {
        string? fault = isHeld ? "is held from a previous transaction"
            : cursor.Keys?.tables.Count(known => HasSameKey(known, table)) != 1 ? $"is not a simply updatable scan of table \"{table.Name}\""
            : cursor.At < 1 || cursor.At > cursor.Kept!.Count ? "is not positioned on a row"
            : null;
        if (fault is not null)
        {
            throw new DbException(SqlStates.InvalidCursorState, $"cursor \"{cursor.Name}\" {fault}");
        }

        CursorKeys keys = cursor.Keys!;
        int first = keys.tables.TakeWhile(known => !HasSameKey(known, table)).Sum(known => known.RowKey.Count());
        return keys.values[((cursor.At - 1) * keys.Width) + first + part];
    }

    /// <summary>The transaction may have altered the table since.</summary>
    private static bool HasSameKey(TableDef known, TableDef table) => known.SpaceId == table.SpaceId && KeyOf(known).SequenceEqual(KeyOf(table));

    private static IEnumerable<(int, DatumKind)> KeyOf(TableDef table) => table.RowKey.Select(ordinal => (ordinal, table.Columns[ordinal].Type.Kind));
}
