using Picodata.Core;

namespace Picodata.Sql.SystemViews;

/// <summary>pg_dump refuses a table with a gap in the numbers of its columns. So dropped and hidden columns before the last visible one are in pg_attribute, as dropped.</summary>
internal static class DroppedColumnRows
{
    public static void AddTo(Dictionary<string, RowSourceOfSystem> rows) => UserTypeRows.Append(rows, "pg_attribute", Attributes);

    private static IEnumerable<Datum[]> Attributes(SystemScan scan) =>
        from table in scan.Tables()
        from gap in table.Columns.Index().Reverse().SkipWhile(column => column.Item.IsHidden).Where(column => column.Item.IsHidden).Reverse()
        select scan.Row()
            .Set("attrelid", table.Oid)
            .Set("attname", $"{ColumnDef.DroppedPrefix}{gap.Index + 1}........")
            .Set("attlen", -1)
            .Set("attnum", gap.Index + 1)
            .Set("attcacheoff", -1)
            .Set("atttypmod", -1)
            .Set("attalign", "i")
            .Set("attstorage", "p")
            .Set("attisdropped", true)
            .Set("attislocal", true)
            .Done();
}
