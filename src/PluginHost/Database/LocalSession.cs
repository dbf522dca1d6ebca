using System.IO.Pipelines;
using Microsoft.AspNetCore.Connections;
using Picodata.Core;
using Picodata.Plugins;
using Picodata.Sql;

namespace Picodata.PluginHost;

/// <summary>
/// A connection to the instance's own SQL service, through two pipes. It takes the same way as a client's, so relays, direct statements
/// and failovers need no second implementation. One caller at a time; any thread may dispose of it.
/// </summary>
internal sealed class LocalSession : IDisposable
{
    /// <summary>A request is written whole before its answer is read, so neither side may wait for room.</summary>
    private static readonly PipeOptions Unbounded =
        new(pauseWriterThreshold: 0, minimumSegmentSize: 16 << 10, useSynchronizationContext: false);

    private readonly Pipe requests = new(Unbounded), answers = new(Unbounded);
    private readonly RequestWriter writer = new();
    private readonly CancellationTokenSource closed = new();

    private LocalSession()
    {
    }

    /// <summary>A transaction is open, or has failed.</summary>
    public bool IsInTransaction { get; private set; }

    /// <summary>False after a failover, for example. The server sends an idle session nothing but its end.</summary>
    public bool IsUsable
    {
        get
        {
            if (!closed.IsCancellationRequested && answers.Reader.TryRead(out _))
            {
                Dispose();
            }

            return !closed.IsCancellationRequested;
        }
    }

    public static async Task<LocalSession> OpenAsync(IPluginInstance instance, string application, CancellationToken cancel)
    {
        var session = new LocalSession();
        var ends = new Ends(session.requests.Reader, session.answers.Writer);
        var connection = new DefaultConnectionContext(application, ends, ends) { ConnectionClosed = session.closed.Token };
        _ = Detached.Run(() => instance.ServeSqlAsync(connection));
        session.writer.Startup(
            [("user", "admin"), ("database", PluginStore.Database), ("application_name", application), .. PluginStore.SessionSettings]);
        await session.ExchangeAsync(mayCommit: false, cancel);
        return session;
    }

    /// <param name="mayCommit">If the session is lost meanwhile, the outcome is unknown.</param>
    public Task<List<SqlResult>> RunAsync(IEnumerable<SqlCommand> commands, bool mayCommit, CancellationToken cancel)
    {
        cancel.ThrowIfCancellationRequested();
        writer.Clear();
        foreach (SqlCommand command in commands)
        {
            writer.Command(command);
        }

        writer.Sync();
        return ExchangeAsync(mayCommit, cancel);
    }

    /// <summary>The server cancels the running statement, and rolls the transaction back.</summary>
    public void Dispose()
    {
        if (!closed.IsCancellationRequested)
        {
            _ = closed.CancelAsync();
            requests.Writer.Complete();
        }
    }

    private async Task<List<SqlResult>> ExchangeAsync(bool mayCommit, CancellationToken cancel)
    {
        var answer = new AnswerReader();
        try
        {
            await requests.Writer.WriteAsync(writer.Written, cancel);
            writer.Clear();
            for (bool hasEnded = false; answer.Status is null && !hasEnded;)
            {
                ReadResult read = await answers.Reader.ReadAsync(cancel);
                SequencePosition end = answer.Read(read.Buffer);
                answers.Reader.AdvanceTo(end, answer.Status is null ? read.Buffer.End : end);
                hasEnded = read.IsCompleted;
            }
        }
        catch (InvalidOperationException) when (closed.IsCancellationRequested)
        {
            // It was disposed of meanwhile, which is reported below.
        }
        finally
        {
            if (answer.Status is null)
            {
                Dispose();
            }
        }

        IsInTransaction = answer.Status is 'T' or 'E';
        return answer.Status is null ? throw Lost(answer.Error, mayCommit) : answer.Error is { } error ? throw error : answer.Results;
    }

    private static DatabaseException Lost(DatabaseException? reason, bool mayCommit) => new(
        mayCommit ? SqlStates.StatementCompletionUnknown : SqlStates.ConnectionFailure,
        $"the session has ended{(mayCommit ? ", and the transaction may or may not be committed" : "")}: {reason?.Message ?? "closed"}");

    private sealed record Ends(PipeReader Input, PipeWriter Output) : IDuplexPipe;
}
