using Picodata.Sql;

namespace Picodata.PgWire;

/// <summary>A client's open direct block, as its last round has left it (docs/internals/direct.md). Immutable.</summary>
/// <param name="Profile">Of the client's session.</param>
/// <param name="BegunAt">A timestamp.</param>
/// <param name="SteppedAt">The timestamp of its last round.</param>
internal sealed record ClientBlock(SessionProfile Profile, BlockState State, string LastText, long BegunAt, long SteppedAt)
{
    /// <summary>A block counts as idle when it is as old as so many <see cref="IDirectPlaces.BlockTime"/>s, even if it is busy.</summary>
    private const int LongestLife = 15;

    /// <summary>The time until it counts as idle, unless another round comes.</summary>
    public TimeSpan TimeLeft(IDirectPlaces places)
    {
        TimeSpan idle = places.BlockTime;
        TimeSpan ofStep = idle - places.Time.GetElapsedTime(SteppedAt), ofLife = (idle * LongestLife) - places.Time.GetElapsedTime(BegunAt);
        return ofStep < ofLife ? ofStep : ofLife;
    }
}
