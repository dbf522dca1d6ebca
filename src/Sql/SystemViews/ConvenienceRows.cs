using Picodata.Core;
using Picodata.Sql.Deparsing;

namespace Picodata.Sql.SystemViews;

/// <summary>The readable views: pg_tables, pg_views, pg_indexes, pg_sequences, pg_stat_*_tables.</summary>
internal static class ConvenienceRows
{
    public static void AddTo(Dictionary<string, RowSourceOfSystem> rows)
    {
        rows["pg_tables"] = Tables;
        rows["pg_views"] = Views;
        rows["pg_matviews"] = MaterializedViews;
        rows["pg_indexes"] = Indexes;
        rows["pg_sequences"] = Sequences;
        rows["pg_stat_all_tables"] = scan => TableStatistics(scan, scan.Tables());
        rows["pg_stat_user_tables"] = scan => TableStatistics(scan, scan.Tables().Where(table => !table.IsSystem));
        rows["pg_statio_all_tables"] = scan => BlockStatistics(scan, scan.Tables());
        rows["pg_statio_user_tables"] = scan => BlockStatistics(scan, scan.Tables().Where(table => !table.IsSystem));
        rows["pg_stat_all_indexes"] = scan => IndexStatistics(scan, scan.Tables());
        rows["pg_stat_user_indexes"] = scan => IndexStatistics(scan, scan.Tables().Where(table => !table.IsSystem));
    }

    private static IEnumerable<Datum[]> Tables(SystemScan scan)
    {
        foreach (TableDef table in scan.Tables().Where(table => table.Materialized is null))
        {
            yield return scan.Row()
                .Set("schemaname", ClientView.SchemaOf(table))
                .Set("tablename", table.Name)
                .Set("tableowner", scan.RoleName(table.Owner))
                .Set("hasindexes", ClientView.IndexesOf(table).Any())
                .Set("hasrules", false)
                .Set("hastriggers", table.HasKeys || table.Triggers.Count > 0)
                .Set("rowsecurity", table.RowSecurity.IsEnabled)
                .Done();
        }

        foreach (VirtualTableDef table in scan.VirtualTables().Where(table => !table.IsShownAsView))
        {
            yield return scan.Row()
                .Set("schemaname", table.Schema)
                .Set("tablename", table.Name)
                .Set("tableowner", scan.RoleName(1))
                .Set("hasindexes", false)
                .Set("hasrules", false)
                .Set("hastriggers", false)
                .Set("rowsecurity", false)
                .Done();
        }
    }

    private static IEnumerable<Datum[]> Views(SystemScan scan)
    {
        foreach (ViewDef view in scan.Views())
        {
            yield return scan.Row()
                .Set("schemaname", view.Schema)
                .Set("viewname", view.Name)
                .Set("viewowner", scan.RoleName(view.Owner))
                .Set("definition", Definitions.OfView(scan.Catalog, view, scan.Session.Evaluation))
                .Done();
        }
    }

    private static IEnumerable<Datum[]> MaterializedViews(SystemScan scan) =>
        from table in scan.Tables()
        where table.Materialized is not null
        select scan.Row()
            .Set("schemaname", table.Schema)
            .Set("matviewname", table.Name)
            .Set("matviewowner", scan.RoleName(table.Owner))
            .Set("hasindexes", ClientView.IndexesOf(table).Any())
            .Set("ispopulated", table.Materialized!.IsPopulated)
            .Set("definition", Definitions.OfView(scan.Catalog, table.Query!, scan.Session.Evaluation))
            .Done();

    private static IEnumerable<Datum[]> Indexes(SystemScan scan)
    {
        foreach (TableDef table in scan.Tables())
        {
            foreach (TableIndex index in ClientView.IndexesOf(table))
            {
                yield return scan.Row()
                    .Set("schemaname", ClientView.SchemaOf(table))
                    .Set("tablename", table.Name)
                    .Set("indexname", index.Name)
                    .Set("indexdef", Deparser.Index(table, index, scan.Session.Evaluation))
                    .Done();
            }
        }
    }

    private static IEnumerable<Datum[]> Sequences(SystemScan scan)
    {
        foreach (SequenceDef sequence in scan.Sequences())
        {
            yield return scan.Row()
                .Set("schemaname", sequence.Schema)
                .Set("sequencename", sequence.Name)
                .Set("sequenceowner", scan.RoleName(sequence.Owner))
                .Set("data_type", scan.Described(sequence).Type.Oid)
                .Set("start_value", sequence.Start)
                .Set("min_value", scan.Described(sequence).Minimum)
                .Set("max_value", scan.Described(sequence).Maximum)
                .Set("increment_by", sequence.Increment)
                .Set("cycle", sequence.IsCycle)
                .Set("cache_size", sequence.Cache)
                .Set("last_value", SequenceRows.LastValue(scan, sequence))
                .Done();
        }
    }

    private static IEnumerable<Datum[]> TableStatistics(SystemScan scan, IEnumerable<TableDef> tables)
    {
        foreach (TableDef table in tables)
        {
            yield return scan.Row()
                .Set("relid", table.Oid)
                .Set("schemaname", ClientView.SchemaOf(table))
                .Set("relname", table.Name)
                .Set("n_live_tup", Math.Max(scan.RowsOf(table), 0))
                .Set("n_dead_tup", 0)
                .Done();
        }
    }

    private static IEnumerable<Datum[]> BlockStatistics(SystemScan scan, IEnumerable<TableDef> tables)
    {
        foreach (TableDef table in tables)
        {
            yield return scan.Row().Set("relid", table.Oid).Set("schemaname", ClientView.SchemaOf(table)).Set("relname", table.Name).Done();
        }
    }

    private static IEnumerable<Datum[]> IndexStatistics(SystemScan scan, IEnumerable<TableDef> tables)
    {
        foreach (TableDef table in tables)
        {
            foreach (TableIndex index in ClientView.IndexesOf(table))
            {
                yield return scan.Row()
                    .Set("relid", table.Oid)
                    .Set("indexrelid", index.Oid)
                    .Set("schemaname", ClientView.SchemaOf(table))
                    .Set("relname", table.Name)
                    .Set("indexrelname", index.Name)
                    .Done();
            }
        }
    }
}
