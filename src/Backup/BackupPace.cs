using Picodata.Core;

namespace Picodata.Backup;

/// <summary>How long this machine takes to read the rows of a full backup once, and what they take unpacked: by a short look at the first of them.</summary>
public sealed record BackupPace(TimeSpan ReadTime, long RowBytes)
{
    private static readonly TimeSpan Look = TimeSpan.FromMilliseconds(500);

    public static BackupPace Measure(IFileSystem files, BackupChain chain, BackupKeys keys, TimeProvider time, CancellationToken cancel)
    {
        using var enough = CancellationTokenSource.CreateLinkedTokenSource(cancel);
        var census = new TableCensus();
        var paces = new List<double>();
        long started = 0, before = 0, position = 0, bytes = 0, length = 1;
        try
        {
            SnapshotRows.Read(new UnsealedFiles(files, keys), chain.Links[0], Take, Report, enough.Token);
        }
        catch (OperationCanceledException) when (!cancel.IsCancellationRequested)
        {
            // it was read long enough
        }
        // the median: neither what came before the code was compiled, nor a moment in which others had the processor
        double pace = paces.Order().ElementAtOrDefault(paces.Count / 2);
        return new BackupPace(TimeSpan.FromSeconds(pace * length), (long)((double)bytes * length / Math.Max(1, position)));

        void Take(uint spaceId, ReadOnlySpan<byte> tuple)
        {
            census.Add(spaceId, tuple);
            bytes += tuple.Length;
        }

        void Report(long done, long total)
        {
            long now = time.GetTimestamp();
            if (position == 0)
                started = now; // until the first ones come a storage far away is asked several things
            else if (done > position)
                paces.Add(time.GetElapsedTime(before, now).TotalSeconds / (done - position));
            (before, position, length) = (now, done, total);
            if (time.GetElapsedTime(started, now) > Look)
                enough.Cancel();
        }
    }
}
