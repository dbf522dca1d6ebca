using Picodata.Core;
using Picodata.Sql.Functions;

namespace Picodata.Sql;

/// <summary>The functions of pg_catalog that run as stored functions do. They have no rows in the catalog.</summary>
internal static class BuiltInRoutines
{
    /// <summary>Stands for a built-in function while it runs the query in its argument. Like a DO block, it has no id or owner.</summary>
    public static StoredFunction ArgumentQuery { get; } = new()
    {
        Name = "crosstab",
        SchemaOid = CatalogOids.PgCatalog,
        Volatility = Volatility.Stable,
        ResultOid = SqlType.Record.Oid,
    };

    /// <summary>Stands for the functions of large objects. It runs only their fixed statements, over tables that are admin's.</summary>
    public static StoredFunction LargeObjects { get; } = new()
    {
        Name = "large object",
        SchemaOid = CatalogOids.PgCatalog,
        Owner = UserCatalog.Admin,
        IsSecurityDefiner = true,
        Settings = [(SessionPath.Setting, "pg_catalog, pg_temp")],
        ResultOid = SqlType.Void.Oid,
    };

    /// <summary>Stored triggers hold these ids, so new functions go at the end.</summary>
    public static IReadOnlyList<StoredFunction> Triggers { get; } =
    [
        Trigger(1, "tsvector_update_trigger", VectorUpdate("tg_argv[1]")),
        Trigger(2, "tsvector_update_trigger_column", VectorUpdate("fields ->> tg_argv[1]")),
        Trigger(3, "suppress_redundant_updates_trigger", """
            BEGIN
                IF (tg_when, tg_level, tg_op) <> ('BEFORE', 'ROW', 'UPDATE') THEN
                    RAISE trigger_protocol_violated USING MESSAGE = 'this trigger must fire BEFORE UPDATE FOR EACH ROW';
                ELSIF pg_catalog.record_image_eq(old, new) THEN
                    RETURN NULL;
                END IF;
                RETURN new;
            END
            """),
    ];

    public static StoredFunction? FindTrigger(uint id) => Triggers.FirstOrDefault(function => function.Id == id);

    private static StoredFunction Trigger(uint number, string name, string body) => new()
    {
        Id = StoredFunction.FirstId - number,
        SchemaOid = CatalogOids.PgCatalog,
        Name = name,
        Owner = UserCatalog.Admin,
        Language = StoredFunction.Plpgsql,
        Body = body,
        ResultOid = SqlType.Trigger.Oid,
    };

    /// <summary>The arguments are the tsvector column, the configuration, and the text columns.</summary>
    private static string VectorUpdate(string configuration) => $"""
        DECLARE
            fields jsonb;
            document text := '';
        BEGIN
            IF tg_when <> 'BEFORE' OR tg_level <> 'ROW' OR tg_op NOT IN ('INSERT', 'UPDATE') OR tg_nargs < 3 THEN
                RAISE trigger_protocol_violated USING MESSAGE =
                    'this trigger must fire BEFORE INSERT OR UPDATE FOR EACH ROW, with a column, a configuration and text columns';
            END IF;
            fields := pg_catalog.to_jsonb(new);
            FOR i IN 0 .. tg_nargs - 1 LOOP
                IF i <> 1 AND NOT fields ? tg_argv[i] THEN
                    RAISE undefined_column USING MESSAGE = 'column "' || tg_argv[i] || '" does not exist';
                ELSIF i > 1 THEN
                    document := pg_catalog.concat(document, ' ', fields ->> tg_argv[i]);
                END IF;
            END LOOP;
            IF {configuration} IS NULL THEN
                RAISE null_value_not_allowed USING MESSAGE = 'configuration column "' || tg_argv[1] || '" must exist and not be null';
            END IF;
            RETURN pg_catalog.jsonb_populate_record(
                new, pg_catalog.jsonb_build_object(tg_argv[0], pg_catalog.to_tsvector(({configuration})::regconfig, document)::text));
        END
        """;
}
