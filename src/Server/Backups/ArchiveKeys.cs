using Picodata.Backup;

namespace Picodata.Server;

/// <summary>Gives an archive's run its keys, and notices when their files are replaced. Used by one task at a time.</summary>
/// <param name="read">Gives null where logs are archived in clear. Throws <see cref="IOException"/> for a key that cannot be used.</param>
internal sealed class ArchiveKeys(Func<ArchiveSeal?> read, TimeProvider time)
{
    private static readonly TimeSpan Pace = TimeSpan.FromSeconds(2);

    private ArchiveSeal? used;
    private long readAt;

    /// <summary>True when the run has keys, and their files have not been read for a while.</summary>
    public bool AreDue => used is not null && time.GetElapsedTime(readAt) >= Pace;

    /// <summary>The keys for a new run.</summary>
    public ArchiveSeal? Take()
    {
        readAt = time.GetTimestamp();
        return used = read();
    }

    /// <summary>A key file that cannot be read, as while it is being replaced, does not hold the archive up.</summary>
    public bool WereReplaced()
    {
        readAt = time.GetTimestamp();
        try
        {
            return used?.HasKeysOf(read()) == false;
        }
        catch (IOException)
        {
            return false;
        }
    }
}
