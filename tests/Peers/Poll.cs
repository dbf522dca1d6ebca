using System.Runtime.CompilerServices;

namespace Picodata.Peers;

/// <summary>
/// The tests' one way to wait for a condition. The condition is checked at once, and again after each pause.
/// An exception of the condition ends the wait, so a condition may assert what must hold meanwhile.
/// </summary>
internal static class Poll
{
    /// <summary>The default limit is generous, because only a failing test waits that long.</summary>
    private const double Seconds = 120;

    /// <summary>Default pauses in milliseconds. An asynchronous condition usually asks a server, and is checked less often.</summary>
    private const int ShortPause = 2, LongPause = 20;

    /// <summary>Throws <see cref="TimeoutException"/> if the condition is still false after <paramref name="seconds"/>.</summary>
    /// <param name="longestPauseMs">For a costly condition: the pause grows to this, as a tenth of the time that has passed.</param>
    /// <param name="what">What is awaited, for the message. The default is the source text of the condition.</param>
    /// <param name="detail">Adds to the message, for example the tail of a log. It is called only after a timeout.</param>
    /// <param name="time">The clock of a simulation. The default is the real clock.</param>
    public static async Task UntilAsync(
        Func<Task<bool>> condition,
        [CallerArgumentExpression(nameof(condition))] string what = "",
        double seconds = Seconds,
        int pauseMs = LongPause,
        Func<string>? detail = null,
        TimeProvider? time = null,
        int longestPauseMs = 0)
    {
        if (!await TryUntilAsync(condition, seconds, pauseMs, time, longestPauseMs))
        {
            throw Late(what, seconds, detail);
        }
    }

    /// <summary>The same for a synchronous condition.</summary>
    public static Task UntilAsync(
        Func<bool> condition,
        [CallerArgumentExpression(nameof(condition))] string what = "",
        double seconds = Seconds,
        int pauseMs = ShortPause,
        Func<string>? detail = null,
        TimeProvider? time = null) =>
        UntilAsync(() => Task.FromResult(condition()), what, seconds, pauseMs, detail, time);

    /// <summary>Blocks the thread, for a caller that holds a lock or is synchronous.</summary>
    public static void Until(
        Func<bool> condition,
        [CallerArgumentExpression(nameof(condition))] string what = "",
        double seconds = Seconds,
        Func<string>? detail = null)
    {
        if (!SpinWait.SpinUntil(condition, TimeSpan.FromSeconds(seconds)))
        {
            throw Late(what, seconds, detail);
        }
    }

    /// <param name="missing">Describes what does not hold yet, for the message. An empty text ends the wait.</param>
    public static Task UntilNothingMissingAsync(Func<Task<string>> missing, double seconds = Seconds, int pauseMs = 200)
    {
        string last = "";
        return UntilAsync(async () => (last = await missing()).Length == 0, "nothing is missing", seconds, pauseMs, () => last);
    }

    /// <summary>Returns false after a timeout, for a caller that goes on either way.</summary>
    public static async Task<bool> TryUntilAsync(
        Func<Task<bool>> condition, double seconds, int pauseMs, TimeProvider? time = null, int longestPauseMs = 0)
    {
        time ??= TimeProvider.System;
        long began = time.GetTimestamp();
        while (!await condition())
        {
            TimeSpan passed = time.GetElapsedTime(began);
            if (passed.TotalSeconds > seconds)
            {
                return false;
            }

            await Task.Delay(TimeSpan.FromMilliseconds(Math.Max(pauseMs, Math.Min(passed.TotalMilliseconds / 10, longestPauseMs))), time);
        }

        return true;
    }

    /// <summary>The same for a synchronous condition.</summary>
    public static Task<bool> TryUntilAsync(Func<bool> condition, double seconds) =>
        TryUntilAsync(() => Task.FromResult(condition()), seconds, ShortPause);

    /// <summary>Repeats an attempt while it fails with a transient error. After a timeout, the last error is thrown.</summary>
    public static async Task<T> RetryAsync<T>(Func<Task<T>> attempt, Func<Exception, bool> isTransient, double seconds, int pauseMs)
    {
        long began = TimeProvider.System.GetTimestamp();
        while (true)
        {
            try
            {
                return await attempt();
            }
            catch (Exception error) when (isTransient(error) && TimeProvider.System.GetElapsedTime(began).TotalSeconds <= seconds)
            {
                await Task.Delay(pauseMs);
            }
        }
    }

    private static TimeoutException Late(string what, double seconds, Func<string>? detail) =>
        new($"not within {seconds:0.###} s: {what}{(detail is null ? "" : $"\n{detail()}")}");
}
