namespace Picodata.Sql;

/// <summary>
/// Sends a plan's next runs to the home after its direct runs have failed. The sessions of a client's instance share it; a race costs
/// one run.
/// </summary>
public sealed class DirectBackoff
{
    /// <summary>A run that is too long wastes up to half a second, so such a plan is tried less often.</summary>
    private const int MostSkipped = 15, MostSkippedWhenLong = 255;

    private int left, next;

    /// <summary>The same for the plan's runs at replicas.</summary>
    public DirectBackoff AtReplicas => field ??= new DirectBackoff();

    /// <summary>The same for the batches that the plan leads. Their other statements may be the ones that fail.</summary>
    public DirectBackoff InBatches => field ??= new DirectBackoff();

    /// <summary>True once a run has been too long. Its answer may have been too large, so the next runs ask for more room.</summary>
    public bool MayBeLarge { get; private set; }

    /// <summary>False when this run is not sent to its owner.</summary>
    public bool TryRoute()
    {
        int before = left;
        if (before > 0)
        {
            left = before - 1;
        }

        return before == 0;
    }

    /// <summary>
    /// Each run in a row that its owner leaves to the home doubles the number of runs that go there at once. A lock wait does not count,
    /// because runs at the home would only make the next waits longer.
    /// </summary>
    /// <param name="refusal">Null when the owner has answered.</param>
    public void NoteReply(HomeReason? refusal)
    {
        if (refusal is null && next > 0)
        {
            (left, next) = (0, 0);
        }
        else if (refusal is not (null or HomeReason.LockWait))
        {
            int skipped = Math.Min(next, refusal == HomeReason.TooLong ? MostSkippedWhenLong : MostSkipped);
            (left, next) = (skipped, (skipped * 2) + 1);
            MayBeLarge |= refusal == HomeReason.TooLong;
        }
    }
}
