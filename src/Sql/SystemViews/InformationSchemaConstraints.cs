using Picodata.Core;

namespace Picodata.Sql.SystemViews;

/// <summary>information_schema: table_constraints, key_column_usage, constraint_*_usage, check_constraints, referential_constraints.</summary>
internal static class InformationSchemaConstraints
{
    private sealed record Entry(TableDef Table, string Name, string Type, IReadOnlyList<int> Ordinals, string? Clause, TableIndex? Index = null, ForeignKey? Key = null)
    {
        /// <summary>Null for NOT NULL and for keys.</summary>
        public CheckDef? Check { get; init; }

        public Parsing.Deferral Deferral => Key?.Deferral ?? Index?.Options.Deferral ?? Parsing.Deferral.None;
    }

    public static void AddTo(Dictionary<string, RowSourceOfSystem> rows)
    {
        rows["information_schema.table_constraints"] = Constraints;
        rows["information_schema.key_column_usage"] = KeyColumns;
        rows["information_schema.constraint_column_usage"] = ColumnUsage;
        rows["information_schema.constraint_table_usage"] = TableUsage;
        rows["information_schema.check_constraints"] = Checks;
        rows["information_schema.referential_constraints"] = ForeignKeyRows.Referential;
    }

    private static IEnumerable<Entry> All(SystemScan scan)
    {
        foreach (TableDef table in scan.Tables().Where(each => scan.Visible.Shows(each)))
        {
            foreach (TableIndex index in ClientView.IndexesOf(table).Where(index => IndexShapes.IsUnique(index)
                && ClientView.IsConstraint(table, index)))
            {
                yield return new Entry(table, IndexRows.ConstraintName(table, index), index.IsPrimary ? "PRIMARY KEY" : "UNIQUE",
                    [.. index.Keys.Select(key => key.Ordinal)], null, index);
            }

            foreach (ForeignKey key in table.ForeignKeys)
            {
                yield return new Entry(table, key.Name, "FOREIGN KEY", key.Columns, null, Key: key);
            }

            foreach (CheckDef check in table.Checks)
            {
                yield return new Entry(table, check.Name, "CHECK", [], null) { Check = check };
            }

            foreach (ColumnDef column in SystemScan.ColumnsOf(table).Where(column => !column.IsNullable))
            {
                int number = SystemScan.NumberOf(table, column);
                yield return new Entry(table, $"{SystemScan.NamespaceOf(table)}_{table.Oid}_{number}_not_null", "CHECK", [], $"{column.Name} IS NOT NULL");
            }
        }
    }

    private static RowBuilder Named(SystemScan scan, Entry entry) => scan.Row()
        .Set("constraint_catalog", scan.Database)
        .Set("constraint_schema", ClientView.SchemaOf(entry.Table))
        .Set("constraint_name", entry.Name);

    /// <summary>The table whose columns a constraint uses: the parent of a foreign key.</summary>
    private static TableDef Used(SystemScan scan, Entry entry) => entry.Key is { } key ? ForeignKeyRows.ParentOf(scan.Catalog, key) : entry.Table;

    private static RowBuilder OfTable(SystemScan scan, Entry entry, TableDef? table = null) => Named(scan, entry)
        .Set("table_catalog", scan.Database)
        .Set("table_schema", ClientView.SchemaOf(table ?? entry.Table))
        .Set("table_name", (table ?? entry.Table).Name);

    private static IEnumerable<Datum[]> Constraints(SystemScan scan)
    {
        foreach (Entry entry in All(scan))
        {
            RowBuilder row = OfTable(scan, entry)
                .Set("constraint_type", entry.Type)
                .Yes("is_deferrable", entry.Deferral != Parsing.Deferral.None)
                .Yes("initially_deferred", entry.Deferral == Parsing.Deferral.Deferred)
                .Yes("enforced", true);
            yield return (entry.Type == "UNIQUE" ? row.Yes("nulls_distinct", !entry.Index!.Storage.NullsAreEqual) : row).Done();
        }
    }

    private static IEnumerable<Datum[]> KeyColumns(SystemScan scan)
    {
        foreach (Entry entry in All(scan))
        {
            foreach (int i in Enumerable.Range(0, entry.Ordinals.Count).Where(i => scan.Visible.Shows(entry.Table, entry.Ordinals[i] + 1)))
            {
                RowBuilder row = OfTable(scan, entry)
                    .Set("column_name", entry.Table.Columns[entry.Ordinals[i]].Name)
                    .Set("ordinal_position", i + 1);
                int? place = entry.Key?.IndexIn(Used(scan, entry))?.Ordinals.ToList().IndexOf(entry.Key.ParentColumns[i]);
                yield return (place is null ? row : row.Set("position_in_unique_constraint", place.Value + 1)).Done();
            }
        }
    }

    private static IEnumerable<Datum[]> ColumnUsage(SystemScan scan)
    {
        foreach (Entry entry in All(scan))
        {
            TableDef used = Used(scan, entry);
            IEnumerable<int> ordinals =
                entry.Check is { } check ? IndexRows.ColumnsIn(used, check) : entry.Key?.ParentColumns ?? entry.Ordinals;
            foreach (int ordinal in ordinals.Where(ordinal => scan.Visible.Shows(used, ordinal + 1)))
            {
                yield return OfTable(scan, entry, used).Set("column_name", used.Columns[ordinal].Name).Done();
            }
        }
    }

    private static IEnumerable<Datum[]> TableUsage(SystemScan scan) =>
        All(scan).Where(entry => entry.Type != "CHECK").Select(entry => OfTable(scan, entry, Used(scan, entry)).Done());

    private static IEnumerable<Datum[]> Checks(SystemScan scan) =>
        All(scan).Where(entry => entry.Type == "CHECK").Select(entry => Named(scan, entry)
            .Set("check_clause", entry.Clause ?? $"({scan.Printed($"({entry.Check!.Text})", entry.Table)})")
            .Done());
}
