namespace Picodata.Server;

/// <summary>Asks a running cluster to scrub, and for the results.</summary>
internal sealed class ScrubClient(PeerReach reach)
{
    private static readonly TimeSpan AskEvery = TimeSpan.FromMilliseconds(500);

    /// <summary>Requests all checks, and waits for them. An instance that was silent once may have missed the request.</summary>
    /// <param name="progress">Gets the names of the instances that are still checking, whenever they change.</param>
    public async Task<ScrubReport[]> RunAsync(Action<string> progress, CancellationToken cancel)
    {
        var silent = new Dictionary<string, ScrubReport>();
        string shown = "";
        for (bool starts = true; ; starts = false)
        {
            ScrubReport[] reports = await AskAsync(new ScrubQuestion(starts, reach.Limit / 2), cancel);
            foreach (ScrubReport report in reports.Where(report => report.Silence is not null))
            {
                silent[report.Instance] = report;
            }

            string pending = string.Join(", ", reports.Where(report => report.IsPending).Select(report => report.Instance));
            if (pending.Length == 0)
            {
                return [.. reports.Select(report => silent.GetValueOrDefault(report.Instance, report))];
            }

            if (pending != shown)
            {
                progress(shown = pending);
            }

            await Task.Delay(AskEvery, cancel);
        }
    }

    public async Task<ScrubReport[]> AskAsync(ScrubQuestion question, CancellationToken cancel) =>
        JsonMessage.Decode<ScrubReport[]>(
            await reach.CallFirstAsync(InstanceScrubbing.Procedure, JsonMessage.Encode(question).ToArray(), cancel));
}
