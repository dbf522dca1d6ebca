using Picodata.Core;
using Picodata.Sql.Deparsing;

namespace Picodata.Sql.SystemViews;

/// <summary>pg_class, pg_attribute, pg_attrdef, pg_description, pg_depend, pg_sequence.</summary>
internal static class RelationRows
{
    private const uint Heap = 2;
    private const uint ClassCatalog = 1259;

    public static void AddTo(Dictionary<string, RowSourceOfSystem> rows)
    {
        rows["pg_class"] = Classes;
        rows["pg_attribute"] = Attributes;
        rows["pg_attrdef"] = Defaults;
        rows["pg_description"] = Descriptions;
        rows["pg_depend"] = scan => Dependencies(scan).Concat(ForeignKeyRows.Dependencies(scan)).Concat(IndexRows.Dependencies(scan));
        rows["pg_sequence"] = Sequences;
        PartitionRows.AddTo(rows);
    }

    private static IEnumerable<Datum[]> Classes(SystemScan scan)
    {
        bool IsWanted(uint oid, string name) => scan.Wants("oid", Datum.Int(oid)) && scan.Wants("relname", Datum.Text(name));
        foreach (VirtualTableDef table in scan.VirtualTables().Where(table => IsWanted(table.Oid, table.Name)))
        {
            yield return Class(scan, table).Set("relpages", 1).Set("reltuples", -1.0).Done();
        }

        foreach (TableDef table in scan.Tables())
        {
            if (IsWanted(table.Oid, table.Name))
            {
                yield return TableClass(scan, table);
            }

            foreach (TableIndex index in ClientView.IndexesOf(table).Where(index => IsWanted(index.Oid, index.Name)))
            {
                yield return IndexClass(scan, table, index);
            }
        }

        foreach (ViewDef view in scan.Views())
        {
            yield return Class(scan, view).Set("reltype", CatalogOids.RowType(view.Oid)).Set("relhasrules", true).Set("reloptions", view.Options.AsArray()).Set("reltuples", -1.0)
                .Set("relhastriggers", scan.Catalog.StoredRoutines.TriggersOf(view.Oid).Length > 0).Done();
        }

        foreach (SequenceDef sequence in scan.Sequences().Where(sequence => IsWanted(sequence.Oid, sequence.Name)))
        {
            yield return Class(scan, sequence).Set("relpages", 1).Set("reltuples", 1.0).Done();
        }
    }

    private static RowBuilder Class(SystemScan scan, Relation relation) => scan.Row()
        .Set("oid", relation.Oid)
        .Set("relname", relation.Name)
        .Set("relnamespace", SystemScan.NamespaceOf(relation))
        .Set("relowner", CatalogOids.Role(relation.Owner))
        .Set("relam", relation.Kind is RelationKind.Table or RelationKind.MaterializedView ? Heap : 0)
        .Set("relfilenode", relation.Kind == RelationKind.View ? 0 : relation.Oid)
        .Set("relpersistence", Persistence(scan, relation))
        .Set("relkind", ((char)relation.Kind).ToString())
        .Set("relnatts", SystemScan.ColumnsOf(relation).Count())
        .Set("relacl", relation is VirtualTableDef or TableDef { IsSystem: true } ? Datum.Null : AccessLists.Of(scan, relation))
        .Set("relispopulated", relation is not TableDef { Materialized.IsPopulated: false })
        .Set("relreplident", relation is TableDef table ? TableMarks.ReplicaIdentityOf(table) : relation.Kind == RelationKind.Table ? "d" : "n");

    private static string Persistence(SystemScan scan, Relation relation) => scan.Catalog.SchemaOf(relation).IsTemporary ? "t" : relation is TableDef { IsUnlogged: true } ? "u" : "p";

    private static Datum[] TableClass(SystemScan scan, TableDef table)
    {
        long count = scan.RowsOf(table);
        return Class(scan, table)
            .Set("reltype", CatalogOids.RowType(table.Oid))
            .Set("relpages", count <= 0 ? 0 : (count / 80) + 1)
            .Set("reltuples", (double)count)
            .Set("relhasindex", ClientView.IndexesOf(table).Any())
            .Set("relhasrules", table.Materialized is not null)
            .Set("relchecks", table.Checks.Count)
            .Set("relhastriggers", table.HasKeys || table.Triggers.Count > 0)
            .Set("relrowsecurity", table.RowSecurity.IsEnabled)
            .Set("relforcerowsecurity", table.RowSecurity.IsForced)
            .InTree(scan, table)
            .Done();
    }

    private static Datum[] IndexClass(SystemScan scan, TableDef table, TableIndex index) => scan.Row()
        .Set("oid", index.Oid)
        .Set("relname", index.Name)
        .Set("relnamespace", SystemScan.NamespaceOf(table))
        .Set("relowner", CatalogOids.Role(table.Owner))
        .Set("relam", IndexMethods.Oid(index.Definition.Method))
        .Set("reloptions", index.Options.Parameters is [] ? Datum.Null
            : Datum.Array(DatumArray.Of(SqlType.Text, [.. index.Options.Parameters.Select(parameter => Datum.Text(parameter))])))
        .Set("relfilenode", index.Oid)
        .Set("relpages", 1)
        .Set("reltuples", (double)Math.Max(scan.RowsOf(table), 0))
        .Set("relpersistence", Persistence(scan, table))
        .Set("relkind", "i")
        .Set("relnatts", index.Ordinals.Count)
        .Set("relispopulated", true)
        .Set("relreplident", "n")
        .InTree(scan, table, index)
        .Done();

    private static IEnumerable<Datum[]> Attributes(SystemScan scan)
    {
        foreach (Relation relation in scan.Catalog.Relations.Where(relation => relation is not SequenceDef sequence || !scan.NumbersHidden(sequence)).OrderBy(relation => relation.Oid))
        {
            foreach (ColumnDef column in scan.Wants("attrelid", Datum.Int(relation.Oid)) ? SystemScan.ColumnsOf(relation) : [])
            {
                yield return Attribute(scan, relation.Oid, column, SystemScan.NumberOf(relation, column), relation is TableDef);
            }

            if (relation is TableDef table)
            {
                foreach (Datum[] row in IndexAttributes(scan, table))
                {
                    yield return row;
                }
            }
        }
    }

    private static IEnumerable<Datum[]> IndexAttributes(SystemScan scan, TableDef table)
    {
        foreach (TableIndex index in ClientView.IndexesOf(table).Where(index => scan.Wants("attrelid", Datum.Int(index.Oid))))
        {
            foreach ((int i, ColumnDef column) in IndexRows.ColumnsOf(table, index).Index())
            {
                yield return Attribute(scan, index.Oid, column, i + 1, false);
            }
        }
    }

    public static Datum[] Attribute(SystemScan scan, uint relation, ColumnDef column, int number, bool canHaveDefault)
    {
        (bool byValue, string align, string storage) = TypeRows.Physical(column.Type);
        bool isInherited = scan.Catalog.FindRelation(relation) is TableDef { PartitionLink: not null };
        return scan.Row()
            .Set("attrelid", relation)
            .Set("attname", column.Name)
            .Set("atttypid", column.DeclaredType.Oid)
            .Set("attstattarget", -1)
            .Set("attlen", column.Type.Length)
            .Set("attnum", number)
            .Set("attcacheoff", -1)
            .Set("atttypmod", column.Domain is null ? column.TypeModifier : -1)
            .Set("attndims", column.Type.IsArray ? column.Dimensions : 0)
            .Set("attbyval", byValue)
            .Set("attalign", align)
            .Set("attstorage", storage)
            .Set("attnotnull", !column.IsNullable)
            .Set("atthasdef", canHaveDefault && SystemScan.DefaultOf(column) is not null)
            .Set("attidentity", column.Identity switch { IdentityKind.Always => "a", IdentityKind.ByDefault => "d", _ => "" })
            .Set("attgenerated", canHaveDefault && column.GeneratedText is not null ? "s" : "")
            .Set("attislocal", !isInherited)
            .Set("attinhcount", isInherited ? 1 : 0)
            .Set("attcollation", CollationRows.OidOf(column))
            .Set("attacl", scan.Session.Users is { HasColumnPrivileges: true } ? AccessLists.OfColumn(scan, scan.Catalog.FindRelation(relation), number) : Datum.Null)
            .Done();
    }

    private static IEnumerable<Datum[]> Defaults(SystemScan scan)
    {
        foreach (TableDef table in scan.Tables())
        {
            foreach (ColumnDef column in SystemScan.ColumnsOf(table))
            {
                if (SystemScan.DefaultOf(column) is string text)
                {
                    int number = SystemScan.NumberOf(table, column);
                    yield return scan.Row()
                        .Set("oid", CatalogOids.Default(table.Oid, number))
                        .Set("adrelid", table.Oid)
                        .Set("adnum", number)
                        .Set("adbin", scan.Catalog.Shown(text))
                        .Done();
                }
            }
        }
    }

    private static IEnumerable<Datum[]> Descriptions(SystemScan scan)
    {
        foreach ((uint catalog, uint oid, string? comment) in IndexRows.Comments(scan.Catalog).Concat<(uint Class, uint Oid, string? Text)>(NamespaceRows.Comments(scan.Catalog)).Where(comment => comment.Text is not null))
        {
            yield return scan.Row().Set("objoid", oid).Set("classoid", catalog).Set("description", comment).Done();
        }

        foreach (Relation relation in scan.Catalog.Relations.OrderBy(relation => relation.Oid))
        {
            for (int number = 0; number <= relation.Columns.Count; number++)
            {
                if (scan.Session.Comment(ClassCatalog, relation.Oid, number) is string text)
                {
                    yield return scan.Row().Set("objoid", relation.Oid).Set("classoid", ClassCatalog).Set("objsubid", number).Set("description", text).Done();
                }
            }
        }
    }

    /// <summary>Sequences that belong to a column: automatic for SERIAL, internal for identity.</summary>
    private static IEnumerable<Datum[]> Dependencies(SystemScan scan)
    {
        foreach (SequenceDef sequence in scan.Sequences().Where(sequence => sequence.OwnerTableOid != 0))
        {
            ColumnDef? owner = scan.Catalog.FindRelation(sequence.OwnerTableOid)?.Columns.ElementAtOrDefault(sequence.OwnerColumnNumber - 1);
            yield return scan.Row()
                .Set("classid", ClassCatalog)
                .Set("objid", sequence.Oid)
                .Set("refclassid", ClassCatalog)
                .Set("refobjid", sequence.OwnerTableOid)
                .Set("refobjsubid", sequence.OwnerColumnNumber)
                .Set("deptype", owner is { Identity: not IdentityKind.None } ? "i" : "a")
                .Done();
        }
    }

    private static IEnumerable<Datum[]> Sequences(SystemScan scan)
    {
        foreach (SequenceDef sequence in scan.Sequences())
        {
            yield return scan.Row()
                .Set("seqrelid", sequence.Oid)
                .Set("seqtypid", scan.Described(sequence).Type.Oid)
                .Set("seqstart", sequence.Start)
                .Set("seqincrement", sequence.Increment)
                .Set("seqmax", scan.Described(sequence).Maximum)
                .Set("seqmin", scan.Described(sequence).Minimum)
                .Set("seqcache", sequence.Cache)
                .Set("seqcycle", sequence.IsCycle)
                .Done();
        }
    }
}
