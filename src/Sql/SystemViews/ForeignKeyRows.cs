using Picodata.Core;
using Picodata.Sql.Parsing;

namespace Picodata.Sql.SystemViews;

/// <summary>Foreign keys in pg_constraint, pg_depend and information_schema, and as text.</summary>
internal static class ForeignKeyRows
{
    private const uint ClassCatalog = 1259, ConstraintCatalog = 2606;

    /// <summary>Rows of pg_constraint.</summary>
    /// <param name="begin">Fills the columns that all constraints have.</param>
    public static IEnumerable<Datum[]> Constraints(SystemScan scan, IEnumerable<ForeignKey> keys, Func<ForeignKey, RowBuilder> begin)
    {
        foreach (ForeignKey key in keys)
        {
            TableDef table = scan.Catalog.FindTableBySpace(key.Space)!, parent = ParentOf(scan.Catalog, key);
            (uint Across, uint OfParent, uint OfChild)[] equalities =
                [.. key.ParentColumns.Zip(key.Columns, (referred, own) => EqualityOperators.OfKey(parent.Columns[referred].Type, table.Columns[own].Type))];
            RowBuilder row = begin(key)
                .SetArray("conpfeqop", equalities.Select(one => (long)one.Across))
                .SetArray("conppeqop", equalities.Select(one => (long)one.OfParent))
                .SetArray("conffeqop", equalities.Select(one => (long)one.OfChild))
                .Set("condeferrable", key.Deferral != Deferral.None)
                .Set("condeferred", key.Deferral == Deferral.Deferred)
                .Set("convalidated", !key.IsNotValid)
                .Set("conindid", key.IndexIn(parent)?.Oid ?? 0)
                .Set("confrelid", parent.Oid)
                .Set("confupdtype", ((char)key.OnUpdate).ToString())
                .Set("confdeltype", ((char)key.OnDelete).ToString())
                .Set("confmatchtype", key.IsMatchFull ? "f" : "s")
                .Set("connoinherit", true)
                .SetArray("conkey", Numbers(key.Columns))
                .SetArray("confkey", Numbers(key.ParentColumns));
            yield return (key.SetColumns.Count > 0 ? row.SetArray("confdelsetcols", Numbers(key.SetColumns)) : row).Done();
        }
    }

    /// <summary>Rows of pg_depend: a key goes with its own columns, and needs the parent's columns and index.</summary>
    public static IEnumerable<Datum[]> Dependencies(SystemScan scan)
    {
        foreach ((TableDef table, ForeignKey key) in All(scan))
        {
            TableDef parent = ParentOf(scan.Catalog, key);
            IEnumerable<(uint Oid, long Column, string Type)> needed =
            [
                .. Numbers(key.Columns).Select(number => (table.Oid, number, "a")),
                .. Numbers(key.ParentColumns).Select(number => (parent.Oid, number, "n")),
                (key.IndexIn(parent)?.Oid ?? 0, 0, "n"),
            ];
            foreach ((uint oid, long column, string type) in needed)
            {
                yield return scan.Row().Set("classid", ConstraintCatalog).Set("objid", key.Oid)
                    .Set("refclassid", ClassCatalog).Set("refobjid", oid).Set("refobjsubid", column).Set("deptype", type).Done();
            }
        }
    }

    /// <summary>Rows of information_schema.referential_constraints. An index that is no constraint has no name there.</summary>
    public static IEnumerable<Datum[]> Referential(SystemScan scan)
    {
        foreach ((TableDef table, ForeignKey key) in All(scan).Where(one => scan.Visible.Shows(one.Item1)))
        {
            TableDef parent = ParentOf(scan.Catalog, key);
            RowBuilder row = scan.Row()
                .Set("constraint_catalog", scan.Database)
                .Set("constraint_schema", ClientView.SchemaOf(table))
                .Set("constraint_name", key.Name)
                .Set("match_option", key.IsMatchFull ? "FULL" : "NONE")
                .Set("update_rule", Words(key.OnUpdate))
                .Set("delete_rule", Words(key.OnDelete));
            if (key.IndexIn(parent) is { } index && ClientView.IsConstraint(parent, index))
            {
                row = row.Set("unique_constraint_catalog", scan.Database)
                    .Set("unique_constraint_schema", ClientView.SchemaOf(parent))
                    .Set("unique_constraint_name", IndexRows.ConstraintName(parent, index));
            }

            yield return row.Done();
        }
    }

    /// <summary>As pg_get_constraintdef gives it.</summary>
    public static string Definition(CatalogSnapshot catalog, ForeignKey key)
    {
        TableDef child = catalog.FindTableBySpace(key.Space)!, parent = ParentOf(catalog, key);
        return $"FOREIGN KEY ({Names(child, key.Columns)}) REFERENCES {catalog.Written(parent)}({Names(parent, key.ParentColumns)})"
            + (key.IsMatchFull ? " MATCH FULL" : "")
            + (key.OnUpdate == KeyAction.NoAction ? "" : $" ON UPDATE {Words(key.OnUpdate)}")
            + (key.OnDelete == KeyAction.NoAction ? "" : $" ON DELETE {Words(key.OnDelete)}")
            + (key.SetColumns.Count == 0 ? "" : $" ({Names(child, key.SetColumns)})")
            + Words(key.Deferral)
            + (key.IsNotValid ? " NOT VALID" : "");
    }

    /// <summary>The end of a constraint's definition, with a blank in front unless it is empty.</summary>
    public static string Words(Deferral deferral) => deferral == Deferral.None ? "" : deferral == Deferral.Deferred ? " DEFERRABLE INITIALLY DEFERRED" : " DEFERRABLE";

    public static TableDef ParentOf(CatalogSnapshot catalog, ForeignKey key) => catalog.FindTableBySpace(key.ParentSpace)!;

    private static IEnumerable<(TableDef Table, ForeignKey Key)> All(SystemScan scan) => scan.Tables().SelectMany(table => table.ForeignKeys.Select(key => (table, key)));

    private static IEnumerable<long> Numbers(IReadOnlyList<int> ordinals) => ordinals.Select(ordinal => ordinal + 1L);

    private static string Names(TableDef table, IReadOnlyList<int> ordinals) => string.Join(", ", ordinals.Select(ordinal => Identifiers.Quote(table.Columns[ordinal].Name)));

    private static string Words(KeyAction action) => action switch
    {
        KeyAction.Restrict => "RESTRICT",
        KeyAction.Cascade => "CASCADE",
        KeyAction.SetNull => "SET NULL",
        KeyAction.SetDefault => "SET DEFAULT",
        _ => "NO ACTION",
    };
}
