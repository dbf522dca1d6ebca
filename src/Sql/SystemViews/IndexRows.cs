using Picodata.Core;
using Picodata.Sql.Deparsing;

namespace Picodata.Sql.SystemViews;

/// <summary>pg_index and pg_constraint.</summary>
internal static class IndexRows
{
    public static void AddTo(Dictionary<string, RowSourceOfSystem> rows)
    {
        rows["pg_index"] = Indexes;
        rows["pg_constraint"] = Constraints;
    }

    /// <summary>Name of the constraint that an index stands for.</summary>
    public static string ConstraintName(TableDef table, TableIndex index) => index.IsPrimary ? table.PrimaryKeyName ?? index.Name : index.Name;

    /// <summary>All indexes and constraints, with the oid of their catalog and their comment, or null.</summary>
    public static IEnumerable<(uint Class, uint Oid, string? Text)> Comments(CatalogSnapshot catalog)
    {
        const uint relations = 1259, constraints = 2606;
        foreach ((uint, uint, string?) comment in RoutineRows.Comments(catalog))
        {
            yield return comment;
        }

        foreach (TableDef table in catalog.Relations.OfType<TableDef>())
        {
            foreach (TableIndex index in table.AllIndexes)
            {
                yield return (relations, index.Oid, index.Options.Comment);
                yield return (constraints, CatalogOids.IndexConstraint(index.Oid), index.Options.ConstraintComment);
            }

            for (int i = 0; i < table.Checks.Count; i++)
            {
                yield return (constraints, CatalogOids.CheckConstraint(table.Oid, i), table.Checks[i].Comment);
            }

            foreach (ForeignKey key in table.ForeignKeys)
            {
                yield return (constraints, key.Oid, key.Comment);
            }
        }
    }

    private static IEnumerable<Datum[]> Indexes(SystemScan scan)
    {
        foreach (TableDef table in scan.Tables())
        {
            foreach (TableIndex index in ClientView.IndexesOf(table))
            {
                yield return Index(scan, table, index);
            }
        }
    }

    private static Datum[] Index(SystemScan scan, TableDef table, TableIndex index) => scan.Row()
        .Set("indexrelid", index.Oid)
        .Set("indrelid", table.Oid)
        .Set("indnatts", index.Ordinals.Count)
        .Set("indnkeyatts", index.Keys.Count)
        .Set("indisunique", IndexShapes.IsUnique(index))
        .Set("indisexclusion", index.IsExclusion)
        .Set("indnullsnotdistinct", index.Storage.NullsAreEqual)
        .Set("indisprimary", index.IsPrimary)
        .Set("indimmediate", !index.IsDeferrable)
        .Set("indisvalid", index.IsUsable && (scan.Catalog.PartitionOf(table) is not { } partition || IndexShapes.IsComplete(partition, index)))
        .Set("indisready", true)
        .Set("indislive", true)
        .Set("indisclustered", index.Options.IsClustered)
        .Set("indisreplident", index.Options.IsReplicaIdentity)
        .SetArray("indkey", index.Ordinals.Select(ordinal => (long)ordinal + 1))
        .SetArray("indcollation", index.Keys.Zip(ColumnsOf(table, index), (key, column) =>
            (long)((key.Collation is null ? null : Types.Collation.Find(key.Collation))?.Oid ?? CollationRows.OidOf(column))))
        .SetArray("indclass", index.Keys.Zip(ColumnsOf(table, index), (key, column) => (long)OperatorClasses.Of(column.Type, key.OperatorClass)))
        .SetArray("indoption", index.Keys.Select(key => (key.Descending ? 1L : 0L) + (key.NullsFirst ? 2L : 0L)))
        .Set("indexprs", index.Keys.Any(key => key.Text is not null) ? scan.Catalog.Shown(string.Join(", ", index.Keys.Select(key => key.Text).OfType<string>())) : null)
        .Set("indpred", scan.Catalog.Shown(index.Definition.Predicate))
        .Done();

    /// <summary>The index's own columns: its keys, then those of INCLUDE.</summary>
    public static IEnumerable<ColumnDef> ColumnsOf(TableDef table, TableIndex index)
    {
        List<string> names = IndexColumnNames.Of(table, index.Keys, index.Options.Include.Select(ordinal => table.Columns[ordinal].Name));
        return index.Ordinals.Select((ordinal, i) => ordinal < 0
            ? new ColumnDef(names[i], ExclusionKeys.Declared(index)!.Keys[i].Type)
            : table.Columns[ordinal] with { Name = names[i], IsNullable = true, DefaultText = null, Identity = IdentityKind.None });
    }

    /// <summary>A key needs its table, and its index needs the key. A parallel pg_restore orders its work by these rows.</summary>
    public static IEnumerable<Datum[]> Dependencies(SystemScan scan)
    {
        const uint relations = 1259, constraints = 2606;
        foreach (TableDef table in scan.Tables())
        {
            foreach (TableIndex index in ClientView.IndexesOf(table).Where(index => ClientView.IsConstraint(table, index)))
            {
                uint key = CatalogOids.IndexConstraint(index.Oid);
                yield return Row(relations, index.Oid, constraints, key, "i").Done();
                foreach (IndexKey part in index.Definition.Keys.DistinctBy(part => part.Ordinal))
                {
                    yield return Row(constraints, key, relations, table.Oid, "a").Set("refobjsubid", part.Ordinal + 1).Done();
                }
            }
        }

        RowBuilder Row(uint catalog, uint oid, uint neededCatalog, uint needed, string type) => scan.Row()
            .Set("classid", catalog).Set("objid", oid).Set("refclassid", neededCatalog).Set("refobjid", needed).Set("deptype", type);
    }

    private static IEnumerable<Datum[]> Constraints(SystemScan scan)
    {
        foreach (TableDef table in scan.Tables())
        {
            foreach (TableIndex index in ClientView.IndexesOf(table).Where(index => ClientView.IsConstraint(table, index)))
            {
                string type = index.IsPrimary ? "p" : index.IsExclusion ? "x" : "u";
                yield return Constraint(scan, table, CatalogOids.IndexConstraint(index.Oid), ConstraintName(table, index), type)
                    .Set("conindid", index.Oid)
                    .Set("condeferrable", index.IsDeferrable)
                    .Set("condeferred", index.Options.Deferral == Parsing.Deferral.Deferred)
                    .SetArray("conkey", index.Keys.Select(key => (long)key.Ordinal + 1))
                    .OfKey(scan, table, index)
                    .Done();
            }

            for (int i = 0; i < table.Checks.Count; i++)
            {
                yield return Constraint(scan, table, CatalogOids.CheckConstraint(table.Oid, i), table.Checks[i].Name, "c")
                    .Set("convalidated", !table.Checks[i].IsNotValid)
                    .Set("conbin", scan.Catalog.Shown(table.Checks[i].Text))
                    .SetArray("conkey", ColumnsIn(table, table.Checks[i]).Select(ordinal => (long)ordinal + 1))
                    .OfCheck(scan, table, table.Checks[i])
                    .Done();
            }

            foreach (StoredTrigger trigger in table.Triggers.Where(trigger => trigger.Deferral is not null))
            {
                yield return Constraint(scan, table, trigger.Oid, trigger.Name, "t")
                    .Set("condeferrable", trigger.Deferral != Parsing.Deferral.None)
                    .Set("condeferred", trigger.Deferral == Parsing.Deferral.Deferred)
                    .Done();
            }

            RowBuilder Begin(ForeignKey key) => Constraint(scan, table, key.Oid, key.Name, "f");
            foreach (Datum[] row in ForeignKeyRows.Constraints(scan, table.ForeignKeys, Begin).Concat(PartitionRows.InheritedKeys(scan, table, Begin)))
            {
                yield return row;
            }
        }
    }

    private static RowBuilder Constraint(SystemScan scan, TableDef table, uint oid, string name, string type) => scan.Row()
        .Set("oid", oid)
        .Set("conname", name)
        .Set("connamespace", SystemScan.NamespaceOf(table))
        .Set("contype", type)
        .Set("convalidated", true)
        .Set("conrelid", table.Oid)
        .Set("confupdtype", " ")
        .Set("confdeltype", " ")
        .Set("confmatchtype", " ")
        .Set("conislocal", true)
        .Set("connoinherit", type is "p" or "u" or "x" or "t");

    /// <summary>Ordinals of the columns that a check names.</summary>
    public static IEnumerable<int> ColumnsIn(TableDef table, CheckDef check) =>
        ColumnNames.In(Parsing.SqlParser.ParseExpression(check.Text)).Select(table.FindColumn).Where(ordinal => ordinal >= 0).Order();
}
