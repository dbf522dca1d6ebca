using System.Collections.Concurrent;
using Microsoft.Extensions.Logging;
using Npgsql;
using Xunit;

namespace Picodata.Applications;

/// <summary>Collects the server's errors from a library's log, because background work reports them nowhere else.</summary>
internal sealed class DatabaseErrors : ILoggerProvider, ILogger
{
    private readonly ConcurrentQueue<string> seen = new();

    public void Add(Exception? error)
    {
        if (error?.GetBaseException() is PostgresException)
        {
            seen.Enqueue(error.Message);
            Console.WriteLine(error);
        }
    }

    public void AssertNone() => Assert.Empty(seen);

    public ILogger CreateLogger(string categoryName) => this;

    public IDisposable? BeginScope<TState>(TState state)
        where TState : notnull => null;

    public bool IsEnabled(LogLevel logLevel) => true;

    public void Log<TState>(LogLevel level, EventId id, TState state, Exception? error, Func<TState, Exception?, string> text) =>
        Add(error);

    public void Dispose()
    {
    }
}
