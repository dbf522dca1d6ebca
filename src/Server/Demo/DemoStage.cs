using System.Diagnostics;
using Spectre.Console;

namespace Picodata.Server;

/// <summary>Shows the steps of the demo, and collects its verdicts.</summary>
internal sealed class DemoStage(IAnsiConsole console)
{
    /// <summary>A phase goes on for this long beyond its length while too few transfers are acknowledged.</summary>
    private static readonly TimeSpan Overtime = TimeSpan.FromMinutes(1);

    private readonly List<(string Promise, string Found, string Verdict)> verdicts = [];

    public IAnsiConsole Console => console;

    public bool AreAllKept { get; private set; } = true;

    public async Task<T> StepAsync<T>(string what, Func<Task<T>> step)
    {
        var watch = Stopwatch.StartNew();
        T result = await step();
        console.MarkupLineInterpolated($"  {what} [grey]({watch.Elapsed.TotalSeconds:F1} s)[/]");
        return result;
    }

    /// <summary>
    /// Lets a load run for a while, and shows how far it is. Returns how many transfers were at least begun and acknowledged meanwhile:
    /// each writer may have begun one before.
    /// </summary>
    public async Task<int> WatchAsync(string what, TimeSpan length, TransferLoad load, Task running, CancellationToken cancel)
    {
        int first = load.Acknowledged;
        var watch = Stopwatch.StartNew();
        await console.Progress().AutoClear(true).HideCompleted(true).StartAsync(async progress =>
        {
            ProgressTask task = progress.AddTask(what, maxValue: length.TotalSeconds);
            while (watch.Elapsed < (load.Acknowledged - first > load.Writers ? length : length + Overtime) && !running.IsCompleted)
            {
                await Task.WhenAny(running, Task.Delay(100, cancel));
                cancel.ThrowIfCancellationRequested();
                task.Value = watch.Elapsed.TotalSeconds;
                task.Description = $"{what}: {load.Acknowledged:N0} acknowledged";
            }
        });
        (int done, double seconds) = (load.Acknowledged - first, watch.Elapsed.TotalSeconds);
        console.MarkupLineInterpolated(
            $"  {what}: {done:N0} transfers acknowledged in {seconds:F1} s ({done / seconds:N0}/s, each synced to disk)");
        return Math.Max(0, done - load.Writers);
    }

    /// <param name="tested">How many writes have put the promise to the test. Without any, it is not reported as kept.</param>
    public void Judge(string promise, int tested, IReadOnlyList<string> problems, string kept)
    {
        AreAllKept &= problems.Count == 0 && tested > 0;
        verdicts.Add(problems.Count > 0 ? (promise, string.Join("; ", problems), "[red]BROKEN[/]")
            : tested == 0 ? (promise, "no write was acknowledged in time; run the demo on a machine that is less busy",
                "[yellow]NOT SHOWN[/]")
            : (promise, kept, "[green]kept[/]"));
    }

    public void PrintVerdicts()
    {
        Table table = new Table().Border(TableBorder.Rounded).AddColumns("promise", "found", "verdict");
        table.Columns[^1].NoWrap();
        foreach ((string promise, string found, string verdict) in verdicts)
        {
            table.AddRow(new Text(promise), new Text(found), new Markup(verdict));
        }

        console.Write(table);
        console.WriteLine("P1: acknowledged commits survive failures. P2: a copy of a directory is a backup.");
        console.WriteLine("P3: a backup is one point in time. P4: backups are verified, and restore to any point in time.");
    }
}
