using Picodata.Storage;

namespace Picodata.Replication;

/// <summary>
/// Whether a member's log can be continued by a primary's (R5). With T, L the member's position:
///   T is above every term of the primary: the primary is the old one, the member must not be touched;
///   L = 0: a member without rows, which needs a copy;
///   T &gt; 0 is no term of the primary's log: the member holds the row of a reign that was not kept;
///   the primary's first reign above T begins at S: rows of the member from S on were not kept;
///   T is the primary's last term: the member cannot have more than the primary.
/// </summary>
public static class LogComparison
{
    /// <summary>True when the primary's log has all that the member's has.</summary>
    public static bool Continues(IReadOnlyList<ReignRow> primary, long primaryLsn, GlobalPosition member) =>
        Compare(primary, primaryLsn, new ReplicaPosition(member.Term, member.Lsn)) is { IsOlderPrimary: false, Need: null };

    internal static LogVerdict Compare(IReadOnlyList<ReignRow> primary, long primaryLsn, ReplicaPosition member)
    {
        long newest = primary.Count > 0 ? primary[^1].Term : 0;
        if (member.Term > newest)
            return new LogVerdict(IsOlderPrimary: true, null);
        if (member.Lsn == 0)
            return Copy(CopyReason.Behind, "the member has no rows yet");
#if PLANTED_BUGS
        if (PlantedBugs.SkipsDivergence)
            return new LogVerdict(false, null);
#endif
        if (member.Term > 0 && !primary.Any(reign => reign.Term == member.Term))
            return Copy(CopyReason.Diverged, $"the member holds rows of term {member.Term}, which no later primary kept");
        foreach (ReignRow reign in primary)
        {
            if (reign.Term > member.Term)
            {
                return member.Lsn >= reign.StartLsn
                    ? Copy(CopyReason.Diverged, $"the member's rows from LSN {reign.StartLsn} on, of term {member.Term}, were not kept by the primary of term {reign.Term}")
                    : new LogVerdict(false, null);
            }
        }
        return member.Lsn > primaryLsn
            ? Copy(CopyReason.Diverged, $"the member's log ends at LSN {member.Lsn}, the primary's at {primaryLsn} of the same term {newest}")
            : new LogVerdict(false, null);
    }

    private static LogVerdict Copy(CopyReason reason, string text) => new(false, new CopyNeed(reason, text));
}

/// <param name="IsOlderPrimary">The member has seen a higher term.</param>
/// <param name="Need">Not null: the member must be copied anew.</param>
internal sealed record LogVerdict(bool IsOlderPrimary, CopyNeed? Need);
