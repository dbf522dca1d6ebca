namespace Picodata.Server;

/// <summary>
/// Moves each sequence past the values that the columns filled by it have. Only the home knows where a sequence stands, so rows that
/// are newer than the home's backup have values that the restored sequence would give again.
/// </summary>
internal static class SequenceAdvance
{
    private const string Columns = """
        SELECT s.seqrelid::regclass::text, a.attrelid::regclass::text, quote_ident(a.attname), s.seqincrement > 0
        FROM pg_attribute a
        JOIN pg_class c ON c.oid = a.attrelid AND c.relkind IN ('r', 'p')
        LEFT JOIN pg_attrdef d ON d.adrelid = a.attrelid AND d.adnum = a.attnum
        JOIN pg_sequence s ON s.seqrelid = to_regclass(coalesce(
            pg_get_serial_sequence(a.attrelid::regclass::text, a.attname),
            substring(pg_get_expr(d.adbin, d.adrelid) FROM '^nextval\(''(.*)''::regclass\)$')))
        WHERE a.atttypid IN (20, 21, 23) AND NOT a.attisdropped AND (d.adnum IS NOT NULL OR a.attidentity <> '')
        """;

    /// <summary>Returns the names of the sequences that were moved, except the hidden ones of row ids.</summary>
    public static async Task<IReadOnlyList<string>> RunAsync(LocalSql sql, CancellationToken cancel)
    {
        sql.Engine.AdvanceRowIds(cancel);
        var moved = new List<string>();
        foreach (string?[] database in (await sql.Session.QueryAsync("SELECT datname FROM pg_database WHERE datallowconn", cancel))[0].Rows)
        {
            PgClient session = await sql.ConnectAsync(database[0]!, cancel);
            foreach (string?[] use in (await session.QueryAsync(Columns, cancel))[0].Rows)
            {
                (string sequence, string table, string column, bool ascends) = (use[0]!, use[1]!, use[2]!, use[3] == "t");
                string literal = PgClient.Literal(sequence);
                string advance = $"""
                    SELECT setval({literal}, used.value)
                    FROM (SELECT {(ascends ? "max" : "min")}({column}) AS value FROM {table}) used, {sequence} now, pg_sequence s
                    WHERE s.seqrelid = {literal}::regclass AND used.value BETWEEN s.seqmin AND s.seqmax
                      AND (used.value {(ascends ? ">" : "<")} now.last_value OR (used.value = now.last_value AND NOT now.is_called))
                    """;
                moved.AddRange((await session.QueryAsync(advance, cancel))[0].Rows.Count > 0 ? [sequence] : []);
            }
        }

        return [.. moved.Distinct()];
    }
}
