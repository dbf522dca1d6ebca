namespace Picodata.Storage;

/// <summary>What a <see cref="Transaction"/> sets aside of a statement while others run inside of it.</summary>
internal sealed record SuspendedStatement(SuspendedStatement? Outer, uint[]? Spaces, bool SharesView)
{
    public required int Statement { get; init; }

    public required int Start { get; init; }

    public required int Deletions { get; init; }

    public required HashSet<LockKey>? DeletedMeanwhile { get; init; }

    public required ReadView? View { get; init; }

    public required List<(TableReads Reads, MergedCursor Cursor)>? Scans { get; init; }

    public required byte[] LatestCopy { get; init; }

    public required List<nint> Retired { get; init; }

    public required Dictionary<SpaceOverlay, nint[]>? Roots { get; init; }
}
