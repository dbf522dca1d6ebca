using Picodata.Core;
using Picodata.Sql.Functions;
using static Picodata.Sql.SystemViews.FunctionRegistration;

namespace Picodata.Sql.SystemViews;

/// <summary>What a session can do with the statistics of the cluster's statements.</summary>
internal interface IStatementStatistics
{
    IEnumerable<StatementTotal> Read();

    /// <summary>A part of the pattern that is 0 matches everything.</summary>
    void Reset(StatementKey pattern);
}

/// <summary>The view <c>pg_stat_statements</c> with the columns of PostgreSQL 15, and the function that resets it.</summary>
internal static class StatementRows
{
    public const string Shape = """
        13313 v pg_stat_statements
            userid oid!, dbid oid!, toplevel bool!, queryid int8, query text, plans int8!, total_plan_time float8!, min_plan_time float8!,
            max_plan_time float8!, mean_plan_time float8!, stddev_plan_time float8!, calls int8!, total_exec_time float8!,
            min_exec_time float8!, max_exec_time float8!, mean_exec_time float8!, stddev_exec_time float8!, rows int8!,
            shared_blks_hit int8!, shared_blks_read int8!, shared_blks_dirtied int8!, shared_blks_written int8!, local_blks_hit int8!,
            local_blks_read int8!, local_blks_dirtied int8!, local_blks_written int8!, temp_blks_read int8!, temp_blks_written int8!,
            blk_read_time float8!, blk_write_time float8!, temp_blk_read_time float8!, temp_blk_write_time float8!, wal_records int8!,
            wal_fpi int8!, wal_bytes numeric!, jit_functions int8!, jit_generation_time float8!, jit_inlining_count int8!,
            jit_inlining_time float8!, jit_optimization_count int8!, jit_optimization_time float8!, jit_emission_count int8!,
            jit_emission_time float8!
        """;

    public static void AddTo(Dictionary<string, RowSourceOfSystem> rows) =>
        rows["pg_stat_statements"] = scan => scan.Session.Statements?.Read().Select(total => Row(scan, total)) ?? [];

    public static void Register() => AddOverloads(
        "pg_stat_statements_reset", SqlType.Void,
        [[], [SqlType.Oid_], [SqlType.Oid_, SqlType.Oid_], [SqlType.Oid_, SqlType.Oid_, SqlType.Int8]], Reset, Volatility.Volatile);

    private static Datum[] Row(SystemScan scan, StatementTotal total)
    {
        UserCatalog users = scan.Session.Users!;
        bool isShown = users.Find(scan.Session.User) is { } reader && users.SeesActivityOf(reader.Id, total.Key.User);
        return scan.Row()
            .Set("userid", CatalogOids.Role(total.Key.User))
            .Set("dbid", NamespaceRows.ShownOid(scan, total.Key.Database))
            .Set("toplevel", true)
            .Set("queryid", isShown ? Datum.Int(total.Key.Statement) : Datum.Null)
            .Set("query", isShown ? total.Text : "<insufficient privilege>")
            .Set("calls", total.Runs.Calls)
            .Set("total_exec_time", total.Runs.Total)
            .Set("min_exec_time", total.Runs.Least)
            .Set("max_exec_time", total.Runs.Most)
            .Set("mean_exec_time", total.Runs.Mean)
            .Set("stddev_exec_time", total.Runs.Deviation)
            .Set("rows", total.Runs.Rows)
            .Done();
    }

    private static Datum Reset(ReadOnlySpan<Datum> arguments, EvaluationContext context)
    {
        ISystemAccess session = context.System();
        uint role = arguments.Length > 0 ? arguments.Oid(0) : 0;
        uint user = role == 0 ? 0 : session.Roles.FirstOrDefault(one => CatalogOids.Role(one.Id) == role)?.Id ?? uint.MaxValue;
        uint database = arguments.Length > 1 ? NamespaceRows.StoredOid(arguments.Oid(1)) : 0;
        session.Statements!.Reset(new StatementKey(user, database, arguments.Length > 2 ? arguments[2].AsInt : 0));
        return Datum.Text("");
    }
}
