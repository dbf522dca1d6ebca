using Npgsql;

namespace Picodata.EndToEnd;

/// <summary>The errors that a client may get while instances fail.</summary>
internal static class FailoverErrors
{
    /// <summary>Each says that trying again is right, or that the outcome is unknown. 57P03 may only refuse a connection.</summary>
    private static readonly string[] Retryable =
        ["connection", "timeout", "57P01", "57P03 FATAL", "40003", "40001", "08006", "08001", "08007"];

    /// <summary>The SQLSTATE with its severity and message, or "timeout", or "connection".</summary>
    public static string KindOf(Exception error) => error switch
    {
        PostgresException refused => $"{refused.SqlState} {refused.Severity} {refused.MessageText}",
        TimeoutException or { InnerException: TimeoutException } => "timeout",
        _ => "connection",
    };

    public static bool IsRetryable(string kind) => Retryable.Any(start => kind.StartsWith(start, StringComparison.Ordinal));
}
