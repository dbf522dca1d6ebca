namespace Picodata.Storage;

/// <summary>A position in a replicaset's log: the term of the row there, the LSN of that term's first row, and the row's own LSN.</summary>
public readonly record struct LogPlace(long Term, long TermStart, long Lsn)
{
    /// <summary>The position of an LSN in a log with these terms.</summary>
    public static LogPlace In(IReadOnlyList<ReignRow> reigns, long lsn)
    {
        ReignRow reign = reigns.LastOrDefault(reign => reign.StartLsn <= lsn);
        return new LogPlace(reign.Term, reign.StartLsn, lsn);
    }
}
