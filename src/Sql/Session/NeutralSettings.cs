namespace Picodata.Sql;

/// <summary>
/// What the product's own sessions of admin run first. The defaults of a database or user are meant for clients, and a database's owner
/// can choose them.
/// </summary>
public static class NeutralSettings
{
    /// <summary>A <c>statement_timeout</c> of 0 would leave <c>sql_statement_timeout</c> in effect.</summary>
    public const string ForOwnPath = "SET statement_timeout = 2147483647; SET lock_timeout = 0; SET idle_session_timeout = 0; "
        + "SET idle_in_transaction_session_timeout = 0; SET default_transaction_isolation = 'read committed'; "
        + "SET default_transaction_read_only = off";

    /// <summary>On another path, a stored function could hide a built-in one, and would run as admin.</summary>
    public const string All = $"{ForOwnPath}; SET search_path = pg_catalog";
}
