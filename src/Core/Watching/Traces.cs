using System.Diagnostics;

namespace Picodata.Core;

/// <summary>
/// Spans of statements (docs/operate/monitoring.md). They are made only while somebody listens to <see cref="SourceName"/>, and only for statements that are sampled.
/// No span holds a literal, a parameter or an error's message: these may be the user's data.
///
/// <see cref="Activity.Current"/> is left alone, so that libraries neither add spans nor pass a trace on to an object storage.
/// </summary>
public static class Traces
{
    public const string SourceName = "Picodata";

    private static readonly ActivitySource Source = new(SourceName);
    private static readonly AsyncLocal<Activity?> current = new();

    /// <summary>False: nothing is traced, and nothing else of this class need be asked.</summary>
    public static bool IsOn => Source.HasListeners();

    /// <summary>The running span that this flow of work belongs to; null when there is none. Set in an async method, it holds until that returns.</summary>
    public static Activity? Current
    {
        get => IsOn && current.Value is { IsStopped: false } span ? span : null;
        set => current.Value = value;
    }

    /// <summary>Begins a span; null when nobody listens. <see cref="Activity.Stop"/> ends it.</summary>
    /// <param name="parent">The default begins a new trace.</param>
    public static Activity? Begin(string name, ActivityKind kind, ActivityContext parent)
    {
        Activity? outer = Activity.Current;
        Activity.Current = null;
        Activity? span = Source.StartActivity(name, kind, parent);
        Activity.Current = outer;
        return span;
    }

    /// <summary>Marks a span as failed, by the error's SQLSTATE or type.</summary>
    public static void Fail(Activity span, Exception error)
    {
        span.SetStatus(ActivityStatusCode.Error);
        span.SetTag("error.type", (error as DbException)?.SqlState ?? error.GetType().Name);
    }

    /// <summary>The same wait, with a span of its own when it belongs to a trace and is not over yet.</summary>
    public static ValueTask Waiting(string name, ValueTask wait) =>
        Current is { } parent && !wait.IsCompleted && Begin(name, ActivityKind.Internal, parent.Context) is { } span ? WaitAsync(span, wait) : wait;

    private static async ValueTask WaitAsync(Activity span, ValueTask wait)
    {
        try
        {
            await wait.ConfigureAwait(false);
        }
        catch (Exception error) when (error is DbException or OperationCanceledException)
        {
            Fail(span, error);
            throw;
        }
        finally
        {
            span.Stop();
        }
    }
}
