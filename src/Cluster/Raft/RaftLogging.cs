using Microsoft.Extensions.Logging;

namespace Picodata.Cluster;

/// <summary>
/// What the Raft library logs, with the weight that it has here: a connection that ended is an error with a stack to it, and the everyday of a cluster whose instances stop and start. One line says
/// it; all else stays as it is.
/// </summary>
/// <param name="logging">Where the lines go.</param>
/// <param name="failed">Called when a change of role fails. The library only logs that, and its node never leads again.</param>
internal sealed class RaftLogging(ILoggerFactory logging, Action<Exception> failed) : ILoggerFactory
{
    public ILogger CreateLogger(string categoryName) => new Quiet(logging.CreateLogger(categoryName), failed);

    public void AddProvider(ILoggerProvider provider) => logging.AddProvider(provider);

    /// <summary>The voter's owner disposes of what is wrapped here.</summary>
    public void Dispose()
    {
    }

    /// <summary>InvalidOperationException: a write into a stream that the other side has closed.</summary>
    private static bool IsEnded(Exception? problem) => problem is IOException or OperationCanceledException or ObjectDisposedException or TimeoutException or InvalidOperationException or System.Net.Sockets.SocketException;

    private sealed class Quiet(ILogger log, Action<Exception> failed) : ILogger
    {
        public IDisposable? BeginScope<TState>(TState state)
            where TState : notnull => log.BeginScope(state);

        public bool IsEnabled(LogLevel logLevel) => logLevel == LogLevel.Critical || log.IsEnabled(logLevel);

        public void Log<TState>(LogLevel logLevel, EventId eventId, TState state, Exception? exception, Func<TState, Exception?, string> formatter)
        {
            if (exception is not null && eventId.Name?.EndsWith("StateFailed", StringComparison.Ordinal) == true)
            {
                failed(exception);
            }

            if (logLevel is LogLevel.Warning or LogLevel.Error && IsEnded(exception))
            {
                log.Log(LogLevel.Information, eventId, state, null, (told, _) => $"{formatter(told, exception)}: {exception!.Message}");
                return;
            }
            log.Log(logLevel, eventId, state, exception, formatter);
        }
    }
}
