using System.Globalization;
using System.Text;
using System.Text.Encodings.Web;
using System.Text.Json;
using System.Threading.Channels;
using Microsoft.Extensions.Logging;
using Picodata.Core;

namespace Picodata.Server;

/// <summary>
/// The audit log (docs/operate/audit.md): one JSON object a line, in the order in which events were told. Thread-safe.
///
/// A1 Who tells an event waits for nothing: it is queued, and written by a task.
/// A2 What cannot be written is tried again until it can; meanwhile up to <see cref="MostWaiting"/> events wait. Those beyond are lost, counted, and told in the diagnostic log and, when it can be written again, here.
/// A3 Nothing is written before it is known which start of which instance it is: that is in every event's id.
/// A4 Each line is chained to the one that was written before it (<see cref="AuditChain"/>).
/// </summary>
internal sealed class AuditLog : IAuditLog, IAsyncDisposable
{
    private const int MostWaiting = 16_384, LinesPerHead = 100;

    /// <summary>Between two attempts to write to a destination that refuses.</summary>
    private static readonly TimeSpan Pause = TimeSpan.FromMilliseconds(500), LastPatience = TimeSpan.FromSeconds(2);

    private static readonly JsonWriterOptions JsonOptions = new() { Encoder = JavaScriptEncoder.UnsafeRelaxedJsonEscaping };

    private readonly LogDestination? destination;
    private readonly AuditChain chain;
    private readonly ILogger log;
    private readonly TimeProvider time;
    private readonly Channel<(AuditEvent What, DateTimeOffset Time)> waiting;
    private readonly TaskCompletionSource known = new(TaskCreationOptions.RunContinuationsAsynchronously);
    private readonly CancellationTokenSource ending = new();
    private readonly Task writing = Task.CompletedTask;
    private volatile string idPrefix = "0.0.";
    private long number, lost, toldLost;

    /// <summary>The events that are queued, and the one that is being written.</summary>
    private long unwritten;

    private AuditLog(LogDestination? destination, byte[]? key, ILogger log, TimeProvider time)
    {
        chain = new AuditChain(key, log);
        this.destination = destination;
        this.log = log;
        this.time = time;
        waiting = Channel.CreateBounded<(AuditEvent, DateTimeOffset)>(new BoundedChannelOptions(MostWaiting) { SingleReader = true });
        if (destination is not null)
        {
            destination.ReopenFailed = message => Tell(new AuditEvent("audit_reopen_failed", AuditSeverity.High, "admin", message));
            writing = Task.Run(WriteAsync);
        }
    }

    /// <summary>False where nobody audits: who would have to look for events need not.</summary>
    public bool IsOn => destination is not null;

    /// <summary>Events that were lost since the start, for want of a place to write them to.</summary>
    public long Lost => Volatile.Read(ref lost);

    /// <param name="text">What <c>--audit</c> says; null or empty: there is no audit log.</param>
    /// <param name="key">The key of the lines' hashes, or null.</param>
    public static AuditLog Open(string? text, ILogger log, TimeProvider time, byte[]? key = null) =>
        new(string.IsNullOrEmpty(text) ? null : LogDestination.Open("instance.audit", text), key, log, time);

    /// <inheritdoc cref="AuditChain.KeepIn"/>
    public void KeepChainIn(string directory)
    {
        if (IsOn)
        {
            chain.KeepIn(directory);
        }
    }

    /// <summary>Events are written from now on. Their ids count anew.</summary>
    /// <param name="instance">The instance's Raft id; 0 for a command that runs without a server.</param>
    /// <param name="start">Which start of it this is.</param>
    public void Identify(long instance, long start)
    {
        idPrefix = string.Create(CultureInfo.InvariantCulture, $"{instance}.{start}.");
        Volatile.Write(ref number, 0);
        known.TrySetResult();
    }

    /// <inheritdoc/>
    public void Tell(AuditEvent what) => Tell(what, time.GetLocalNow());

    /// <param name="moment">When it happened.</param>
    public void Tell(AuditEvent what, DateTimeOffset moment)
    {
        if (destination is null)
        {
            return;
        }

        if (waiting.Writer.TryWrite((what, moment)))
        {
            Interlocked.Increment(ref unwritten);
        }
        else if (Interlocked.Increment(ref lost) == 1)
        {
            log.LogError("events for the audit log are LOST: the queue is full, with {Waiting} events waiting to be written", MostWaiting);
        }
    }

    /// <inheritdoc/>
    public void TellEverywhere(IReadOnlyList<AuditEvent> changes)
    {
        foreach (AuditEvent change in changes)
        {
            Tell(change);
        }
    }

    /// <summary>Writes what waits, as far as that is possible within a moment. The rest counts as lost.</summary>
    public async ValueTask DisposeAsync()
    {
        known.TrySetResult();
        waiting.Writer.TryComplete();
        ending.CancelAfter(LastPatience);
        // a disk that hangs keeps nobody from ending
        if (await Task.WhenAny(writing, Task.Delay(LastPatience * 2, time)) == writing)
        {
            destination?.Dispose();
            ending.Dispose();
        }

        if (Interlocked.Exchange(ref unwritten, 0) is > 0 and var left)
        {
            Interlocked.Add(ref lost, left);
            log.LogError("{Count} audit events are LOST: the audit log cannot be written", left);
        }
    }

    private async Task WriteAsync()
    {
        await known.Task;
        await foreach ((AuditEvent what, DateTimeOffset moment) in waiting.Reader.ReadAllAsync())
        {
            if (!await WriteAsync(what, moment))
            {
                return;
            }

            Interlocked.Decrement(ref unwritten);
            if (Lost is var missing && missing > toldLost)
            {
                var gap = new AuditEvent("audit_lost", AuditSeverity.High, "admin", $"{missing - toldLost} events were lost because the audit log could not be written");
                toldLost = missing;
                log.LogError("the audit log lacks {Count} events: it could not be written for too long", missing);
                await WriteAsync(gap with { Fields = [("count", missing.ToString(CultureInfo.InvariantCulture))] }, time.GetLocalNow());
            }
        }
    }

    /// <summary>False when it could not be written until the end.</summary>
    private async Task<bool> WriteAsync(AuditEvent what, DateTimeOffset moment)
    {
        (string line, UInt128 hash) = chain.Seal(Line(what, moment, idPrefix + (++number).ToString(CultureInfo.InvariantCulture)));
        bool isTold = false;
        while (destination!.TryWriteLine(line, what.Severity switch { AuditSeverity.High => 4, AuditSeverity.Medium => 5, _ => LogDestination.Informational }) is { } problem)
        {
            if (!isTold)
            {
                isTold = true;
                log.LogError("the audit log cannot be written: {Reason}; events are queued meanwhile", problem);
            }

            if (ending.IsCancellationRequested)
            {
                return false;
            }

            await Task.WhenAny(Task.Delay(Pause, time, ending.Token));
        }

        chain.Advance(hash, savesHead: waiting.Reader.Count == 0 || number % LinesPerHead == 0);
        if (isTold)
        {
            log.LogInformation("the audit log can be written again");
        }

        return true;
    }

    private static string Line(AuditEvent what, DateTimeOffset moment, string id)
    {
        using var buffer = new MemoryStream();
        using (var writer = new Utf8JsonWriter(buffer, JsonOptions))
        {
            writer.WriteStartObject();
            writer.WriteString("id", id);
            writer.WriteString("time", moment.ToString("yyyy-MM-dd'T'HH:mm:ss.fffzzz", CultureInfo.InvariantCulture).Remove(26, 1));
            writer.WriteString("title", what.Title);
            writer.WriteString("severity", what.Severity switch { AuditSeverity.High => "high", AuditSeverity.Medium => "medium", _ => "low" });
            writer.WriteString("initiator", what.Initiator);
            writer.WriteString("message", what.Message);
            foreach ((string name, string value) in what.Fields)
            {
                writer.WriteString(name, value);
            }

            writer.WriteEndObject();
        }

        return PlainText.Of(Encoding.UTF8.GetString(buffer.GetBuffer(), 0, (int)buffer.Length));
    }
}
