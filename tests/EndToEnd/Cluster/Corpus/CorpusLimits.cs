namespace Picodata.EndToEnd.Cluster;

/// <summary>Statements of the scripts that a cluster answers otherwise over the wire, each with the reason.</summary>
internal static class CorpusLimits
{
    private const string UnknownUser = "a log-in does not tell whether a user exists; the script opens its session without one";

    private const string OtherInstances = "the script expects one instance";

    /// <summary>These are not run.</summary>
    private static readonly Limit[] LogIns =
    [
        new("sqlstates.txt", "@nobody:nobody select 1", UnknownUser),
        new("users.txt", "@bob2:bob select 1", UnknownUser),
    ];

    private static readonly Limit[] Answers =
    [
        new("applications.sql", "from pg_stat_replication", "the home has a replica, and PostgreSQL has none"),
        new("ddl.txt", "in tier nosuch", "the hint names the tiers, and this cluster has two"),
        new("dialect.txt", "from _pico_instance", OtherInstances),
        new("partial-indexes.sql", "pi_late_half", "without the distribution key it is built under a lock, and leaves no invalid index"),
        new("partial-indexes.sql", "select attnum, attname", "a placed table gets a gap in its column numbers (docs/sql/migrations.md)"),
        new("plpgsql.sql", "pl_add(id + 10), pl_count()", "once a table is spread, a STABLE function takes a new view for each statement (docs/sql/functions.md)"),
        new("prepared.txt", "backup", "the script's engine has no directory, and refuses BACKUP"),
        new("users.txt", "from _pico_instance", OtherInstances),
    ];

    public static bool IsLeftOut(string file, string statement) => Array.Exists(LogIns, limit => limit.Covers(file, statement));

    public static bool MayDiffer(string file, string statement) => Array.Exists(Answers, limit => limit.Covers(file, statement));

    /// <param name="Text">A part of the statement.</param>
    private sealed record Limit(string File, string Text, string Reason)
    {
        public bool Covers(string file, string statement) => file == File && statement.Contains(Text, StringComparison.Ordinal);
    }
}
