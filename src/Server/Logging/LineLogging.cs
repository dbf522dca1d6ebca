using System.Text.Encodings.Web;
using System.Text.Json;
using Microsoft.Extensions.Logging;
using Picodata.Core;

namespace Picodata.Server;

/// <summary>
/// The diagnostic log: one line an event, <c>plain</c> (time, process, category, level letter, message) or <c>json</c>
/// (one object with the event's named values). Levels are Tarantool's words.
/// </summary>
internal sealed class LineLogging(LogDestination destination, LogLevel minimum, bool json, TimeProvider time) : ILoggerProvider
{
    private static readonly JsonWriterOptions JsonOptions = new() { Encoder = JavaScriptEncoder.UnsafeRelaxedJsonEscaping };

    /// <summary>The threshold that a word of <c>--log-level</c> means.</summary>
    public static LogLevel LevelOf(string word) => word switch
    {
        "fatal" or "system" or "crit" => LogLevel.Critical,
        "error" => LogLevel.Error,
        "warn" => LogLevel.Warning,
        "info" => LogLevel.Information,
        "verbose" => LogLevel.Debug,
        _ => LogLevel.Trace,
    };

    /// <summary>Loggers that write here. Of libraries only what nobody else tells: a connection between voters of the catalog that ends with an instance is an error to them, and to a cluster none.</summary>
    public ILoggerFactory CreateFactory() => LoggerFactory.Create(builder => builder
        .SetMinimumLevel(LogLevel.Trace)
        .AddFilter("Microsoft", LogLevel.Warning)
        .AddFilter("Microsoft.Extensions.Hosting", LogLevel.Critical) // its errors are thrown, too, and told in a sentence
        .AddFilter("DotNext", LogLevel.Error)
        .AddFilter("DotNext*GenericServer", minimum <= LogLevel.Debug ? LogLevel.Error : LogLevel.Critical)
        .AddProvider(this));

    public ILogger CreateLogger(string categoryName) => new LineLogger(this, categoryName);

    public void Dispose()
    {
    }

    private static string Word(LogLevel level) => level switch
    {
        LogLevel.Critical => "CRIT",
        LogLevel.Error => "ERROR",
        LogLevel.Warning => "WARN",
        LogLevel.Information => "INFO",
        LogLevel.Debug => "VERBOSE",
        _ => "DEBUG",
    };

    private string Plain(string category, LogLevel level, string message, Exception? problem)
    {
        string line = $"{time.GetLocalNow():yyyy-MM-dd HH:mm:ss.fff} [{Environment.ProcessId}] {category} {Word(level)[0]}> {PlainText.Of(message)}";
        return problem is null ? line : $"{line}{(HasTrace(problem) ? "\n" : ": ")}{PlainText.Lines(Text(problem))}";
    }

    private string Json<TState>(string category, LogLevel level, string message, TState state, Exception? problem)
    {
        using var buffer = new MemoryStream();
        using (var writer = new Utf8JsonWriter(buffer, JsonOptions))
        {
            writer.WriteStartObject();
            writer.WriteString("time", time.GetLocalNow().ToString("yyyy-MM-dd'T'HH:mm:ss.fffzzz"));
            writer.WriteString("level", Word(level));
            writer.WriteString("message", message);
            writer.WriteNumber("pid", Environment.ProcessId);
            writer.WriteString("category", category);
            if (Traces.Current is { } span)
            {
                writer.WriteString("trace_id", span.TraceId.ToHexString());
                writer.WriteString("span_id", span.SpanId.ToHexString());
            }

            foreach ((string name, object? value) in state as IEnumerable<KeyValuePair<string, object?>> ?? [])
            {
                if (name != "{OriginalFormat}")
                {
                    writer.WriteString(name, value?.ToString());
                }
            }

            if (problem is not null)
            {
                writer.WriteString("exception", Text(problem));
            }

            writer.WriteEndObject();
        }

        return PlainText.Of(System.Text.Encoding.UTF8.GetString(buffer.GetBuffer(), 0, (int)buffer.Length));
    }

    /// <summary>Of what comes from outside a trace tells an operator nothing, and looks like a fault of the program.</summary>
    private bool HasTrace(Exception problem) => minimum <= LogLevel.Debug || !Failure.IsFromOutside(problem);

    private string Text(Exception problem) => HasTrace(problem) ? problem.ToString() : Failure.Describe(problem);

    private sealed class LineLogger(LineLogging owner, string category) : ILogger
    {
        private readonly string shortCategory = category[(category.LastIndexOf('.') + 1)..];

        public IDisposable? BeginScope<TState>(TState state)
            where TState : notnull => null;

        public bool IsEnabled(LogLevel logLevel) => logLevel >= owner.Minimum && logLevel != LogLevel.None;

        public void Log<TState>(LogLevel logLevel, EventId eventId, TState state, Exception? exception, Func<TState, Exception?, string> formatter)
        {
            if (IsEnabled(logLevel))
            {
                string message = formatter(state, exception);
                owner.Write(owner.IsJson
                    ? owner.Json(shortCategory, logLevel, message, state, exception)
                    : owner.Plain(shortCategory, logLevel, message, exception), logLevel);
            }
        }
    }

    private LogLevel Minimum => minimum;

    private bool IsJson => json;

    /// <summary>When the log's disk is full or its reader is gone the database goes on, and so does the next line's attempt.</summary>
    private void Write(string line, LogLevel level) => destination.TryWriteLine(line, level switch
    {
        LogLevel.Critical => 2,
        LogLevel.Error => 3,
        LogLevel.Warning => 4,
        LogLevel.Information => LogDestination.Informational,
        _ => 7,
    });
}
