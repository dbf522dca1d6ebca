using Microsoft.Extensions.Logging;
using Picodata.Core;

namespace Picodata.Replication;

/// <summary>What an instance notices of its own trouble: a disk that takes nothing, a cluster that it has lost touch with.</summary>
public sealed partial class ReplicationNode
{
    private volatile string? catalogProblem;
    private long touchedAt;
    private bool isCutOff;

    /// <inheritdoc/>
    public TimeSpan UnwritableFor => Disk.Lasts;

    /// <inheritdoc/>
    public bool IsCutOff => Volatile.Read(ref isCutOff) && Role == ReplicationRole.Primary;

    internal DiskWatch Disk { get; }

    private static DbException CutOff() => new(
        SqlStates.AdminShutdown, "this instance has lost contact with its cluster, and another instance may now be primary", hint: "connect to another instance; `picodata status` there shows the primary");

    private long? AwaitedSync() => database.SyncedLogLsn is var synced && synced < database.LogLsn ? synced : null;

    private string? TryDisk(bool tries)
    {
        if (!uses.TryEnter())
        {
            return null;
        }

        try
        {
            return database.WhyUnwritable(tries);
        }
        finally
        {
            uses.Exit();
        }
    }

    /// <summary>From here on the time without a lease is counted.</summary>
    private void Touch()
    {
        Volatile.Write(ref touchedAt, environment.Time.GetTimestamp());
        Volatile.Write(ref isCutOff, false);
    }

    /// <summary>
    /// A primary that may not acknowledge goes on as soon as it may again: nobody has taken its place then. Until that is known those who wait are not left waiting: their transactions
    /// may survive with it, or be dropped when it follows another (R9).
    /// </summary>
    private void WatchTouch(PrimaryReign present)
    {
        if (options.MayAcknowledge())
        {
            bool wasCutOff = IsCutOff;
            Touch();
            if (wasCutOff)
            {
                problem = null;
                SetWritable(present);
            }
        }
        else if (!IsCutOff && environment.Time.GetElapsedTime(Volatile.Read(ref touchedAt)) > options.TouchLimit)
        {
            Volatile.Write(ref isCutOff, true);
            problem = $"no lease for {options.TouchLimit.TotalSeconds:F0} s: this instance has lost contact with its cluster";
            environment.Log.LogWarning("{Name} ends its sessions: {Problem}", options.Name, problem);
            SetWritable(present);
            database.FailUnacknowledged("this instance has lost contact with its cluster");
        }

        if (IsCutOff)
        {
            present.CancelReliedOn();
        }
    }
}
