using DotNext.Net.Cluster.Consensus.Raft;
using Microsoft.Extensions.Logging;
using Microsoft.Extensions.Logging.Abstractions;
using Picodata.Cluster;
using Xunit;

namespace Picodata.ClusterUnit.Raft;

/// <summary>The library's words about connections that ended are no errors here.</summary>
public sealed class RaftLoggingTests
{
    [Fact]
    public void An_ended_connection_is_one_line_and_a_fault_keeps_its_stack()
    {
        var heard = new Heard();
        using var logging = new RaftLogging(heard, cause => Assert.Fail(cause.Message));
        ILogger log = logging.CreateLogger("Raft");
        var damaged = new InvalidDataException("torn");
        log.LogError(new IOException("reset"), "Failed to process request from {Peer}", "a:1");
        log.LogError(damaged, "Transition to leader state has failed");
        log.LogWarning("Cluster member {Peer} is too far behind the leader", "b:1");
        Assert.Equal(
            [
                (LogLevel.Information, "Failed to process request from a:1: reset", null),
                (LogLevel.Error, "Transition to leader state has failed", damaged),
                (LogLevel.Warning, "Cluster member b:1 is too far behind the leader", null),
            ],
            heard.Lines);
    }

    [Theory]
    [InlineData("Follower")]
    [InlineData("Candidate")]
    [InlineData("Leader")]
    public void A_failed_change_of_role_is_reported_even_without_a_log(string role)
    {
        Exception? reported = null;
        using var logging = new RaftLogging(NullLoggerFactory.Instance, cause => reported = cause);
        var full = new IOException("no space left on device");

        // The library's own message is used, so that an upgrade that renames it fails here.
        Type messages = typeof(RaftCluster).Assembly.GetType("DotNext.Net.Cluster.Consensus.Raft.LogMessages", throwOnError: true)!;
        messages.GetMethod($"TransitionTo{role}StateFailed")!.Invoke(null, [logging.CreateLogger("Raft"), full]);

        Assert.Same(full, reported);
    }

    private sealed class Heard : ILoggerFactory, ILogger
    {
        public List<(LogLevel Level, string Text, Exception? Problem)> Lines { get; } = [];

        public ILogger CreateLogger(string categoryName) => this;

        public void AddProvider(ILoggerProvider provider) => throw new NotSupportedException();

        public void Dispose()
        {
        }

        public IDisposable? BeginScope<TState>(TState state)
            where TState : notnull => null;

        public bool IsEnabled(LogLevel logLevel) => true;

        public void Log<TState>(LogLevel logLevel, EventId eventId, TState state, Exception? exception, Func<TState, Exception?, string> formatter) =>
            Lines.Add((logLevel, formatter(state, exception), exception));
    }
}
