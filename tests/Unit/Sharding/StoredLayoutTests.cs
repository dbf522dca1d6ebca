using Picodata.Replication;
using Picodata.Sharding;
using Picodata.Storage;
using Xunit;

namespace Picodata.Unit.Sharding;

public sealed class StoredLayoutTests
{
    /// <summary>The home has gone back to LSN 100, and has written up to 500 in its next term.</summary>
    [Theory]
    [InlineData(1, 100, true)]
    [InlineData(1, 101, false)]
    [InlineData(3, 500, true)]
    [InlineData(3, 501, false)]
    [InlineData(2, 50, false)]
    public void An_owner_precedes_the_home_only_if_the_home_has_kept_its_position(long term, long lsn, bool precedes)
    {
        ReignRow[] reigns = [new(1, 1, Guid.Empty), new(3, 101, Guid.Empty)];
        StoredLayout home = StoredLayout.Decode(new StoredLayout(new GlobalPosition(3, 500), reigns, []).Encode());
        StoredLayout owner = StoredLayout.Decode(new StoredLayout(new GlobalPosition(term, lsn), [], []).Encode());

        Assert.Equal(precedes, LogComparison.Continues(home.Reigns, home.Position.Lsn, owner.Position));
    }
}
