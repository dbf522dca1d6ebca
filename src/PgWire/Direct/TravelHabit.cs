namespace Picodata.PgWire;

/// <summary>
/// Remembers where one client's rounds without a visible key have found their rows. A client that keeps to one tenant then saves the
/// attempt at the wrong primary. Used by one thread at a time.
/// </summary>
internal sealed class TravelHabit
{
    /// <summary>A client whose keys vary gains nothing by starting far away, and rarely has so many in a row at one place.</summary>
    private const int LeastInRow = 4;

    private string? last;
    private int inRow;

    /// <summary>The replicaset at which such a round should begin; null for the nearest one.</summary>
    public string? Replicaset => inRow >= LeastInRow ? last : null;

    /// <summary>Notes where such a round has been answered.</summary>
    public void Note(string replicaset) => (last, inRow) = (replicaset, replicaset == last ? Math.Min(inRow + 1, LeastInRow) : 1);
}
