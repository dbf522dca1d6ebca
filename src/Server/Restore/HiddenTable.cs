using System.Globalization;
using System.Security.Cryptography;
using System.Text;
using static Picodata.Server.CopiedTable;

namespace Picodata.Server;

/// <summary>
/// A table of a running cluster whose rows are not complete, so that users do not see it under its name: it is called <c>restoring_...</c>, its comment says why, and who works on it holds an
/// advisory lock.
/// </summary>
internal static class HiddenTable
{
    private const string Prefix = "restoring_";

    /// <summary>What a table is called until it is complete.</summary>
    public static TableName NameOf(TableName table) => table with { Name = Prefix + table.Name };

    /// <summary>The way back; null for a table that somebody has given another name.</summary>
    public static TableName? FinalName(TableName hidden) => hidden.Name.StartsWith(Prefix, StringComparison.Ordinal) ? hidden with { Name = hidden.Name[Prefix.Length..] } : null;

    /// <summary>Statements that hide a table.</summary>
    /// <param name="mark">Its comment.</param>
    public static IEnumerable<string> Hide(TableName name, string mark) =>
        [$"ALTER TABLE {name.Sql} RENAME TO {Quoted(NameOf(name).Name)}", $"COMMENT ON TABLE {NameOf(name).Sql} IS {Text(mark)}"];

    /// <summary>Statements that give a table its name, and the comment that it has in the past.</summary>
    /// <param name="former">Its name there.</param>
    public static async Task<IEnumerable<string>> ShowAsync(PgClient past, TableName former, TableName name, CancellationToken cancel)
    {
        string? comment = await past.ScalarAsync($"SELECT obj_description({Text(former.Sql)}::regclass::oid, 'pg_class')", cancel);
        return [$"ALTER TABLE {NameOf(name).Sql} RENAME TO {Quoted(name.Name)}", $"COMMENT ON TABLE {name.Sql} IS {Text(comment)}"];
    }

    /// <summary>The tables with a mark in the session's database, as they are called now.</summary>
    public static async Task<IReadOnlyList<TableName>> FindAsync(PgClient cluster, string mark, CancellationToken cancel)
    {
        IReadOnlyList<PgResult> found = await cluster.QueryAsync(
            $"SELECT relname, nspname FROM pg_class AS c JOIN pg_namespace AS n ON n.oid = relnamespace WHERE relkind IN ('r', 'p') AND obj_description(c.oid, 'pg_class') = {Text(mark)}", cancel);
        return [.. found[0].Rows.Select(row => new TableName(row[0]!, row[1]!))];
    }

    /// <summary>Key of the advisory lock of whoever works on a table.</summary>
    /// <param name="hidden">Its name as <see cref="NameOf"/> gives it. Each database has locks of its own.</param>
    public static long LockOf(TableName hidden) => BitConverter.ToInt64(SHA256.HashData(Encoding.UTF8.GetBytes((hidden with { Database = null }).ToString())));

    public static async Task<bool> TryLockAsync(PgClient cluster, TableName hidden, CancellationToken cancel) =>
        await cluster.ScalarAsync(string.Create(CultureInfo.InvariantCulture, $"SELECT pg_try_advisory_lock({LockOf(hidden)})"), cancel) == "t";

    /// <summary>Who reads the instance's log later shall know where tables came from.</summary>
    public static Task LogAsync(PgClient cluster, string text, CancellationToken cancel) => cluster.QueryAsync($"SELECT pico_log({Text(string.Concat(text.Select(c => char.IsControl(c) ? ' ' : c)))})", cancel);
}
