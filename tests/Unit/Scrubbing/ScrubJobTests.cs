using Microsoft.Extensions.Logging.Abstractions;
using Picodata.Harness;
using Picodata.Server;
using Picodata.Storage.Scrubbing;
using Xunit;

namespace Picodata.Unit.Scrubbing;

/// <summary>When checks run, and what follows from a comparison of replicas.</summary>
public sealed class ScrubJobTests : IScrubCheck
{
    private readonly ManualTime time = new();
    private readonly ScrubResults results;
    private readonly ScrubJob job;
    private TimeSpan interval = TimeSpan.FromDays(1);
    private Action during = () => { };
    private int runs;

    public ScrubJobTests()
    {
        results = new ScrubResults(NullLogger.Instance, AuditLog.Open(null, NullLogger.Instance, time), time);
        job = new ScrubJob(this, () => interval, results, time);
    }

    public string Subject => ScrubResult.Files;

    public bool Applies { get; private set; } = true;

    [Fact]
    public async Task A_check_runs_after_ten_minutes_and_then_once_an_interval() =>
        Assert.Equal((0, 1, 1, 2), (await AfterAsync(9), await AfterAsync(1), await AfterAsync(1439), await AfterAsync(1)));

    [Fact]
    public async Task A_failure_is_shown_and_repeated_soon_until_the_role_ends()
    {
        during = () => throw new IOException("not mounted");
        Assert.Equal((1, 1, 2), (await AfterAsync(10), await AfterAsync(9), await AfterAsync(1)));
        Assert.Equal("not mounted", Assert.Single(results.All).Failure);
        Applies = false;
        Assert.Equal(2, await AfterAsync(10));
        Assert.Empty(results.All);
    }

    [Fact]
    public async Task A_request_needs_no_schedule_and_is_not_served_by_a_check_that_began_before_it()
    {
        interval = TimeSpan.Zero;
        Assert.Equal(0, await AfterAsync(10_000));
        job.Request();
        during = job.Request;
        Assert.Equal((1, true), (await AfterAsync(0), job.IsPending));
        during = () => { };
        Assert.Equal((2, false), (await AfterAsync(0), job.IsPending));
    }

    /// <summary>Each letter is a member's fingerprint of the table <c>t</c>. A dash means that the member has no rows of it.</summary>
    [Theory]
    [InlineData("xx", "01", "")]
    [InlineData("xy", "", "t")]
    [InlineData("yxx", "12", "t")]
    [InlineData("x-x", "02", "t")]
    [InlineData("xyz", "", "t")]
    [InlineData("xxyy", "", "t")]
    public void Only_a_majority_is_right(string sums, string right, string tables)
    {
        var same = new TableFingerprint("same", 1, "s");
        ReplicaVerdict verdict = ReplicaVerdict.Of(
            sums.Index().ToDictionary(one => $"{one.Index}", one => one.Item == '-' ? [same] : new[] { same, new("t", 1, $"{one.Item}") }));
        Assert.Equal((right, tables), (string.Concat(verdict.Right), string.Concat(verdict.Tables)));
    }

    Task<DateTimeOffset?> IScrubCheck.RunAsync(DateTimeOffset recentEnough, CancellationToken cancel)
    {
        runs++;
        during();
        return Task.FromResult<DateTimeOffset?>(time.GetUtcNow());
    }

    private async Task<int> AfterAsync(int minutes)
    {
        time.Advance(TimeSpan.FromMinutes(minutes));
        await job.RunIfDueAsync(CancellationToken.None);
        return runs;
    }
}
