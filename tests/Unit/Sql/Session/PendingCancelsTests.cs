using Picodata.Core;
using Xunit;

namespace Picodata.Unit.Sql.Session;

/// <summary>A statement pauses only for a cancelled one that garbage collections delay, and for at most a second.</summary>
public sealed class PendingCancelsTests
{
    [Theory]
    [InlineData(10, 10, false)]
    [InlineData(100, 50, true)]
    [InlineData(900, 0, false)]
    [InlineData(1000, 900, false)]
    public void The_age_of_the_cancel_and_the_collections_since_decide(int milliseconds, int collecting, bool pauses)
    {
        var clock = new Clock();
        TimeSpan stopped = TimeSpan.FromMinutes(1);
        var cancels = new PendingCancels(clock, () => stopped);
        cancels.Add("cancelled");
        clock.Now += milliseconds;
        stopped += TimeSpan.FromMilliseconds(collecting);

        Assert.Equal(pauses, cancels.GiveWay("other"));
        Assert.False(cancels.GiveWay("cancelled"));
        cancels.Remove("cancelled");
        Assert.False(cancels.GiveWay("other"));
    }

    private sealed class Clock : TimeProvider
    {
        public long Now { get; set; }

        public override long TimestampFrequency => 1000;

        public override long GetTimestamp() => Now;
    }
}
