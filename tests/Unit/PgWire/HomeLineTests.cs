using System.IO.Pipelines;
using Picodata.Harness;
using Picodata.Peers;
using Picodata.PgWire;
using Xunit;

namespace Picodata.Unit.PgWire;

public sealed class HomeLineTests
{
    [Fact]
    public async Task Tries_to_resume_a_session_are_spread_over_a_change_of_primary()
    {
        var time = new ManualTime();
        DateTimeOffset start = time.GetUtcNow(), lastTry = start;
        ValueTask<Stream?> OpenEndedStream(CancellationToken cancel)
        {
            lastTry = time.GetUtcNow();
            return new(Stream.Null);
        }

        Task<HomeLine?> resuming = HomeLine.ResumeAsync(OpenEndedStream, default, [], new Pipe().Writer, time, CancellationToken.None);
        await Poll.UntilAsync(
            () =>
            {
                time.Advance(TimeSpan.FromMilliseconds(time.Timers > 0 ? 50 : 0));
                return resuming.IsCompleted;
            },
            "it gives up",
            pauseMs: 1);

        Assert.Null(await resuming);
        Assert.InRange((lastTry - start).TotalSeconds, 5, 10);
    }
}
