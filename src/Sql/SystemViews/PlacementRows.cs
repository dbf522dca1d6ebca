using Picodata.Core;
using Picodata.Storage;

namespace Picodata.Sql.SystemViews;

/// <summary>The view <c>_pico_placement</c>: one row for each placed schema (docs/operate/placement.md).</summary>
internal static class PlacementRows
{
    public const string Shape = """
        13321 v _pico_placement
         database text!, schema text!, replicaset text!, arrived_tables int8!, pending_tables int8!, home_tables int8!
        """;

    public static void AddTo(Dictionary<string, RowSourceOfSystem> rows) => rows["_pico_placement"] = Rows;

    private static IEnumerable<Datum[]> Rows(SystemScan scan)
    {
        Namespaces all = scan.Catalog.Namespaces;
        string home = scan.Session.Evaluation?.FindFeature<IClusterFacts>()?.Home ?? "";
        ILookup<uint, TableDef> tables = scan.Catalog.AllRelations.OfType<TableDef>()
            .Where(table => table.Replicaset is not null && scan.Catalog.HoldsRows(table)).ToLookup(table => table.SchemaOid);
        var rows = new List<Datum[]>();
        foreach (SchemaDef schema in all.Schemas.OrderBy(schema => schema.Database).ThenBy(schema => schema.Oid))
        {
            if (all.ReplicasetOf(schema) is { } replicaset && all.FindDatabase(schema.Database) is { } database
                && scan.Visible.Shows(database))
            {
                TableDef[] movable = [.. tables[schema.Oid].Where(table => table.Spread is not null)];
                long arrived = movable.Count(table => PlacesOf(scan, table, home) is [var only] && only == replicaset);
                rows.Add(scan.Row()
                    .Set("database", database.Name)
                    .Set("schema", schema.Name)
                    .Set("replicaset", replicaset)
                    .Set("arrived_tables", arrived)
                    .Set("pending_tables", movable.Length - arrived)
                    .Set("home_tables", (long)tables[schema.Oid].Count() - movable.Length)
                    .Done());
            }
        }

        return rows;
    }

    private static IReadOnlyList<string> PlacesOf(SystemScan scan, TableDef table, string home) =>
        scan.Transaction.TryGet(SystemSpaces.Schema, 0, MapKeyOf(table), out ReadOnlySpan<byte> map)
            ? SpreadTable.PlacesIn(map)
            : [home];

    private static byte[] MapKeyOf(TableDef table) => SystemSpaces.SchemaKey(SpreadTable.MapKey(table.SpaceId));
}
