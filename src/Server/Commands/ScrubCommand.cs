using System.CommandLine;

namespace Picodata.Server;

/// <summary><c>picodata scrub</c>, and the results of scrubbing in <c>picodata status</c>.</summary>
internal static class ScrubCommand
{
    private static readonly TimeSpan StatusPatience = TimeSpan.FromMilliseconds(500);

    public static Command Create()
    {
        var command = new Command(
            "scrub", "Check the files, replicas, backups and archive of a running cluster now, and repair what can be repaired; "
            + "exit code 1 if damage remains or a check could not be made");
        var peer = new PeerOptions(command, "--service-password-file", "PICODATA_SERVICE_PASSWORD_FILE", 20);
        command.SetAction(async (parsed, cancel) =>
        {
            using var stop = new StopSignal(cancel);
            try
            {
                ScrubReport[] reports = await new ScrubClient(peer.Reach(parsed)).RunAsync(ShowProgress, stop.Token);
                Console.Out.Write(Describe(reports));
                return reports.All(IsGood) ? 0 : 1;
            }
            catch (OperationCanceledException) when (stop.Token.IsCancellationRequested)
            {
                throw new InterruptedException("the instances continue their checks; `picodata status` shows the results");
            }
        });
        return command;
    }

    /// <summary>A section for <c>picodata status</c>. It is empty before the first check, and for older versions.</summary>
    public static async Task<string> DescribeAsync(PeerReach reach, CancellationToken cancel)
    {
        try
        {
            ScrubReport[] reports = await new ScrubClient(reach).AskAsync(new ScrubQuestion(Starts: false, StatusPatience), cancel);
            return reports.Any(report => report.Results.Length > 0) ? $"\n SCRUBBING\n{Describe(reports)}" : "";
        }
        catch (ConfigException)
        {
            return "";
        }
    }

    private static void ShowProgress(string instances)
    {
        if (!Console.IsErrorRedirected)
        {
            Console.Error.WriteLine($"checking: {instances}");
        }
    }

    private static bool IsGood(ScrubReport report) =>
        report.Silence is null && report.Results.All(result => result is { Damage: null, Failure: null });

    private static string Describe(ScrubReport[] reports)
    {
        int width = reports.Max(report => report.Instance.Length);
        return string.Concat(
            from report in reports
            from line in report.Silence is { } reason ? [$"UNKNOWN: {reason}"] : report.Results.SelectMany(Describe)
            select $" {report.Instance.PadRight(width)}  {line}\n");
    }

    private static IEnumerable<string> Describe(ScrubResult result)
    {
        (string Label, string? Text)[] facts =
        [
            ("DAMAGED:", result.Damage), ("FAILED:", result.Failure), ("repaired at", result.LastRepair),
            ("last found whole at", result.WholeAt is { } at ? $"{at:u}" : null),
        ];
        return facts.Where(fact => fact.Text is not null).Select(fact => $"{result.Subject,-8}  {fact.Label} {fact.Text}");
    }
}
