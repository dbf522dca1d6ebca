namespace Picodata.Server;

/// <summary>
/// Moves each sequence past the values that the columns filled by it have. Only the home knows where a sequence stands, so rows that
/// are newer than the home's backup have values that the restored sequence would give again.
/// </summary>
internal static class SequenceAdvance
{
    private const string Columns = """
        WITH RECURSIVE numbers (oid) AS (
            SELECT oid FROM pg_type WHERE oid IN (20, 21, 23, 700, 701, 1700)
            UNION ALL SELECT t.oid FROM pg_type t JOIN numbers n ON t.typbasetype = n.oid)
        SELECT s.seqrelid::regclass::text, a.attrelid::regclass::text, quote_ident(a.attname), s.seqincrement > 0
        FROM pg_attribute a
        JOIN pg_class c ON c.oid = a.attrelid AND c.relkind IN ('r', 'p')
        JOIN pg_type t ON t.oid = a.atttypid AND t.oid IN (SELECT oid FROM numbers)
        LEFT JOIN pg_attrdef d ON d.adrelid = a.attrelid AND d.adnum = a.attnum
        JOIN pg_sequence s ON s.seqrelid = to_regclass(coalesce(
            pg_get_serial_sequence(a.attrelid::regclass::text, a.attname),
            substring(coalesce(pg_get_expr(d.adbin, d.adrelid), t.typdefault) FROM '^\(?nextval\(''(.*)''::regclass\)(?:\)::[^()]+)?$')))
        WHERE a.attnum > 0 AND NOT a.attisdropped
        """;

    /// <summary>Returns the sequences that were moved, and those whose columns are not known. Those of row ids are in neither.</summary>
    public static async Task<(string[] Moved, string[] Unchecked)> RunAsync(LocalSql sql, CancellationToken cancel)
    {
        sql.Engine.AdvanceRowIds(cancel);
        List<string> moved = [], unknown = [];
        const string Databases = "SELECT datname, datallowconn FROM pg_database WHERE datallowconn OR NOT datistemplate";
        foreach (string?[] database in (await sql.Session.QueryAsync(Databases, cancel))[0].Rows)
        {
            if (database[1] != "t")
            {
                unknown.Add($"all in {database[0]}, which allows no connections");
                continue;
            }

            PgClient session = await sql.ConnectAsync(database[0]!, cancel);
            IReadOnlyList<string?[]> uses = (await session.QueryAsync(Columns, cancel))[0].Rows;
            IReadOnlyList<string?[]> all = (await session.QueryAsync("SELECT seqrelid::regclass::text FROM pg_sequence", cancel))[0].Rows;
            unknown.AddRange(all.Select(row => row[0]!).Except(uses.Select(use => use[0]!)).Select(name => $"{name} in {database[0]}"));
            foreach (string?[] use in uses)
            {
                (string sequence, string table, string column, bool ascends) = (use[0]!, use[1]!, use[2]!, use[3] == "t");
                string literal = PgClient.Literal(sequence);
                string advance = $"""
                    SELECT setval({literal}, used.value)
                    FROM {sequence} now, (
                        SELECT {(ascends ? "max" : "min")}(t.{column})::numeric::bigint AS value FROM {table} t, pg_sequence s
                        WHERE s.seqrelid = {literal}::regclass AND t.{column} BETWEEN s.seqmin AND s.seqmax) used
                    WHERE used.value {(ascends ? ">" : "<")} now.last_value OR (used.value = now.last_value AND NOT now.is_called)
                    """;
                moved.AddRange((await session.QueryAsync(advance, cancel))[0].Rows.Count > 0 ? [sequence] : []);
            }
        }

        return ([.. moved.Distinct()], [.. unknown]);
    }
}
