namespace Picodata.Sql;

/// <summary>Sends a plan's next runs to the home after its direct runs have failed. Sessions share it; a race costs one run.</summary>
internal sealed class DirectBackoff
{
    private const int MostRoutesSkipped = 15, RunsSkippedWhenLong = 32;

    private int routesLeft, routesNext, runsLeft;

    /// <summary>At the client's instance: false when this run is not sent to its owner.</summary>
    public bool TryRoute() => !TrySkip(ref routesLeft);

    /// <summary>
    /// Each run in a row that its owner leaves to the home doubles the number of runs that go there at once. A lock wait does not count,
    /// because runs at the home would only make the next waits longer.
    /// </summary>
    /// <param name="refusal">Null when the owner has answered.</param>
    public void NoteReply(HomeReason? refusal)
    {
        bool isAnswered = refusal is null;
        if (refusal != HomeReason.LockWait && routesNext is var next && (next > 0 || !isAnswered))
        {
            (routesLeft, routesNext) = isAnswered ? (0, 0) : (next, Math.Min((next * 2) + 1, MostRoutesSkipped));
        }
    }

    /// <summary>At the owner: false when this run is left to the home without a try.</summary>
    public bool TryRun() => !TrySkip(ref runsLeft);

    /// <summary>A run was too long, or its result too large.</summary>
    public void NoteTooLong() => runsLeft = RunsSkippedWhenLong;

    private static bool TrySkip(ref int left)
    {
        int before = left;
        if (before > 0)
        {
            left = before - 1;
        }

        return before > 0;
    }
}
