using System.Data;
using System.Data.Common;

namespace Picodata.Plugins;

/// <summary>
/// One SQL statement, with the values of <c>$1</c>, <c>$2</c>, ... or of <c>?</c>.
/// A value is null, a string, bool, int, long, double, decimal, byte[], Guid or DateTimeOffset, or an array of strings, int, long, double
/// or byte[]. A string is converted to the type that its place needs.
/// </summary>
public sealed record SqlCommand(string Text, IReadOnlyList<object?> Parameters);

/// <summary>What a statement has returned.</summary>
/// <param name="Rows">
/// A value is null, a bool, long (all integer types), double, decimal, byte[], Guid or DateTimeOffset. Values of other types, and those
/// that do not fit, are strings in PostgreSQL's text form.
/// </param>
/// <param name="RowCount">The number of rows that were returned or changed.</param>
public sealed record SqlResult(IReadOnlyList<string> Columns, IReadOnlyList<object?[]> Rows, long RowCount);

/// <summary>Runs SQL for the whole cluster, as <c>admin</c>, in the cluster's first database.</summary>
public interface ISql
{
    /// <summary>
    /// Runs statements in one round trip, and returns a result for each. Outside of a transaction they commit together, and are
    /// durable when the task ends.
    /// </summary>
    /// <exception cref="DatabaseException">A statement has failed. The later ones have not run.</exception>
    Task<IReadOnlyList<SqlResult>> RunAsync(IReadOnlyList<SqlCommand> commands, CancellationToken cancellationToken = default);
}

/// <summary>A service's pool of sessions. Use <c>SET LOCAL</c>, because a plain <c>SET</c> stays in its session. Thread-safe.</summary>
public interface IDatabase : ISql
{
    /// <summary>The transaction begins with its first statement.</summary>
    ISqlTransaction BeginTransaction(IsolationLevel isolation = IsolationLevel.ReadCommitted, bool readOnly = false);
}

/// <summary>A transaction, for one caller at a time. Disposing of it without a commit rolls it back.</summary>
public interface ISqlTransaction : ISql, IAsyncDisposable
{
    /// <summary>The transaction is durable when the task ends.</summary>
    Task CommitAsync(CancellationToken cancellationToken = default);
}

/// <summary>Short forms of <see cref="ISql.RunAsync"/>.</summary>
public static class SqlExtensions
{
    /// <summary>Runs one statement.</summary>
    public static async Task<SqlResult> QueryAsync(
        this ISql sql, string text, IReadOnlyList<object?> parameters, CancellationToken cancellationToken = default) =>
        (await sql.RunAsync([new SqlCommand(text, parameters)], cancellationToken).ConfigureAwait(false))[0];
}

/// <summary>An error of the database. With the state 40003, it is unknown whether the transaction has committed.</summary>
public sealed class DatabaseException(string sqlState, string message) : DbException(message)
{
    /// <summary>PostgreSQL's code of five characters.</summary>
    public override string SqlState { get; } = sqlState;

    /// <summary>More about the error.</summary>
    public string? Detail { get; init; }

    /// <summary>What to do about it.</summary>
    public string? Hint { get; init; }

    /// <summary>Nothing was committed, and the whole transaction may succeed if it is run again, as after a failover.</summary>
    public override bool IsTransient => SqlState is "40001" or "40P01" or "57P03" or ['0', '8', not 'P', ..];
}
