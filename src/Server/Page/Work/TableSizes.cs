using System.Globalization;
using Picodata.Sql;

namespace Picodata.Server;

/// <param name="Databases">The databases that the user may connect to.</param>
/// <param name="Missing">Replicasets that have not answered. Their rows are not counted.</param>
/// <param name="Count">How many tables match. <paramref name="Bytes"/> is their total size.</param>
/// <param name="Tables">The largest of them, in descending order.</param>
internal sealed record TablesAnswer(string Database, string[] Databases, string[] Missing, int Count, long Bytes, TableSize[] Tables);

/// <summary>The memory that one copy of a table takes, summed over the replicasets.</summary>
/// <param name="Parts">The replicasets that have rows of it.</param>
internal sealed record TableSize(string Schema, string Name, long Rows, long RowBytes, long IndexBytes, TablePart[] Parts);

/// <param name="Bytes">Rows and indexes together.</param>
internal sealed record TablePart(string Replicaset, long Rows, long Bytes);

/// <summary>
/// Lists tables for the web UI. SQL decides which tables the user sees. The sizes come from <see cref="SpaceSizes"/>, because
/// <c>pg_table_size</c> only estimates them from a sample of the home's rows.
/// </summary>
internal static class TableSizes
{
    public const int MostTables = 100;

    /// <summary>Lists each table with the oids of the tables that hold its rows: itself and its partitions.</summary>
    public const string Query = """
        SET search_path = pg_catalog;
        SELECT datname FROM pg_database WHERE datallowconn AND has_database_privilege(oid, 'CONNECT') ORDER BY 1;
        SELECT CASE WHEN relkind = 'p' THEN (SELECT string_agg(relid::oid::text, ' ') FROM pg_partition_tree(c.oid)) ELSE c.oid::text END,
            nspname, relname
        FROM pg_class c JOIN pg_namespace n ON n.oid = relnamespace
        WHERE relkind IN ('r', 'p', 'm') AND NOT relispartition AND nspname NOT IN ('pg_catalog', 'information_schema')
            AND (has_any_column_privilege(c.oid, 'SELECT, INSERT, UPDATE, REFERENCES')
                OR has_table_privilege(c.oid, 'DELETE, TRUNCATE, TRIGGER'))
        """;

    /// <param name="reply">The reply to <see cref="Query"/>.</param>
    public static TablesAnswer Read(HomeOrder order, QueryReply reply, ReplicasetSizes[] sizes)
    {
        ILookup<uint, (string Replicaset, SpaceSize Size)> parts = sizes
            .SelectMany(one => one.Spaces ?? [], (one, size) => (one.Replicaset, Size: size))
            .ToLookup(part => CatalogOids.Table(part.Size.Space));
        TableSize[] tables =
        [
            .. from row in reply.Last.Rows
               where $"{row[1]}.{row[2]}".Contains(order.Find ?? "", StringComparison.OrdinalIgnoreCase)
               let oids = (row[0] ?? "").Split(' ', StringSplitOptions.RemoveEmptyEntries)
               select Sum(row[1]!, row[2]!, [.. oids.SelectMany(oid => parts[uint.Parse(oid, CultureInfo.InvariantCulture)])]),
        ];
        return new TablesAnswer(
            order.Database ?? PgClient.FirstDatabase, [.. reply.Results[^2].Rows.Select(row => row[0]!)],
            [.. sizes.Where(one => one.Spaces is null).Select(one => one.Replicaset)], tables.Length, tables.Sum(BytesOf),
            [.. tables.OrderByDescending(BytesOf).ThenBy(table => table.Name, StringComparer.Ordinal).Take(MostTables)]);
    }

    private static long BytesOf(TableSize table) => table.RowBytes + table.IndexBytes;

    private static TableSize Sum(string schema, string name, (string Replicaset, SpaceSize Size)[] parts) => new(
        schema, name, parts.Sum(part => part.Size.Rows), parts.Sum(part => part.Size.RowBytes), parts.Sum(part => part.Size.IndexBytes),
        [.. parts.GroupBy(part => part.Replicaset, part => part.Size).Select(
            place => new TablePart(place.Key, place.Sum(size => size.Rows), place.Sum(size => size.RowBytes + size.IndexBytes)))]);
}
