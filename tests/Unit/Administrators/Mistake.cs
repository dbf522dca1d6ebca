namespace Picodata.Unit.Administrators;

/// <summary>Mistakes that a release could make. The generator is worth something as long as it finds them.</summary>
internal enum Mistake
{
    None,

    /// <summary>The judge of a directory lets one start that lacks logs.</summary>
    PassesOverMissingLogs,

    /// <summary>A copy takes itself for the original, and goes on under the same UUID.</summary>
    CopyKeepsItsCluster,

    /// <summary>A member that was put back from an older copy answers for what it has acknowledged.</summary>
    TrustsOldRows,

    /// <summary>A restore takes what there is, and calls it whole.</summary>
    RestoresLessInSilence,
}
