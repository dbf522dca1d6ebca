using Picodata.Core;
using Xunit;

namespace Picodata.Unit.Sql.Session;

/// <summary>A statement pauses only for another one that is slow to end after its cancel, and for at most a second.</summary>
public sealed class PendingCancelsTests
{
    [Theory]
    [InlineData(10, false)]
    [InlineData(100, true)]
    [InlineData(1000, false)]
    public void The_age_of_the_cancel_decides(int milliseconds, bool pauses)
    {
        var clock = new Clock();
        var cancels = new PendingCancels(clock);
        cancels.Add("cancelled");
        clock.Now += milliseconds;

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
