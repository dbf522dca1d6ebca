namespace Picodata.Sql.Types;

/// <summary>The settings that change what a statement means (docs/sql/postgresql-rules.md). A plan is valid only for its own.</summary>
/// <param name="ArePostgres">PostgreSQL's rules apply where Picodata has others.</param>
/// <param name="HasInt8Results">Results describe integers as int8, as in release 0.1.0.</param>
internal readonly record struct SqlRules(bool ArePostgres, bool HasInt8Results)
{
    public const string Dialect = "sql_dialect", Int8Results = "sql_int8_results";

    public const string Picodata = "picodata", Postgres = "postgresql";
}
