using Picodata.Core;

namespace Picodata.Backup;

/// <summary>
/// A file on its way into a bucket, written from its start to its end. What is small is sent as one object when it is synced, all else in parts while it is written: no more than three of them are in memory.
/// Used by one thread.
/// </summary>
/// <param name="leastPart">Bytes of a part, unless <see cref="Reserve"/> tells that more are needed.</param>
internal sealed class BucketUpload(IBucket bucket, string path, int leastPart, CancellationToken cancel) : IFile
{
    /// <summary>Behind the name of a file of which parts may be there (O2).</summary>
    public const string Note = ".uploading";

    private const int FirstBuffer = 64 << 10, LargestPart = 1 << 30, AtOnce = 2;

    /// <summary>An upload has 10,000 at most. What is expected gets half of them, for it may become more; behind nine tenths the others are sixteen times as large, which most storages take.</summary>
    private const int ExpectedParts = 5000, EqualParts = 9000;

    private readonly string key = BucketFiles.KeyOf(path);
    private readonly CancellationTokenSource abandoned = CancellationTokenSource.CreateLinkedTokenSource(cancel);
    private readonly Queue<(Task<string> Sending, byte[] Part)> onTheWay = new();
    private readonly List<string> tags = [];
    private byte[] part = new byte[Math.Min(FirstBuffer, leastPart)];
    private readonly int usualPart = leastPart;
    private int partBytes = leastPart;
    private int filled;
    private string? upload;
    private bool isWhole;

    public string Path => path;

    public long Length { get; private set; }

    private int PartBytes => tags.Count + onTheWay.Count < EqualParts ? partBytes : (int)Math.Min(partBytes * 16L, LargestPart);

    public int Read(long offset, Span<byte> buffer) => throw new NotSupportedException();

    public void Write(long offset, ReadOnlySpan<byte> bytes)
    {
        if (isWhole || offset != Length)
            throw new NotSupportedException($"{path} is written once, from start to end: not at {offset} after {Length} bytes");
        Length += bytes.Length;
        while (!bytes.IsEmpty)
        {
            if (filled == PartBytes)
                SendPart();
            if (filled == part.Length)
                Array.Resize(ref part, Math.Min(part.Length * 2, PartBytes));
            int taken = Math.Min(bytes.Length, part.Length - filled);
            bytes[..taken].CopyTo(part.AsSpan(filled));
            filled += taken;
            bytes = bytes[taken..];
        }
    }

    /// <summary>Chooses the size of parts for a file that will have so many bytes: all but the last have the same, for some storages take no others. Only before the first is sent.</summary>
    public void Reserve(long offset, long length)
    {
        if (upload is null)
            partBytes = (int)Math.Clamp((offset + length + ExpectedParts - 1) / ExpectedParts, usualPart, LargestPart);
    }

    public void Truncate(long length) => throw new NotSupportedException();

    /// <summary>O1. Looks afterwards whether it is there: an answer alone is no proof.</summary>
    public void Sync()
    {
        if (isWhole)
            return;
        if (upload is null)
            BucketFiles.Wait(bucket.PutAsync(key, part.AsMemory(0, filled), abandoned.Token));
        else
            CompleteUpload(upload);
        long? found = BucketFiles.Wait(bucket.FindAsync(key, abandoned.Token))?.Length;
        if (found != Length)
            throw new IOException($"{path}: the object storage accepted {Length} bytes, but {(found is null ? "the object does not exist" : $"the object has {found}")}");
        if (upload is not null)
            BucketFiles.Wait(bucket.DeleteAsync(key + Note, abandoned.Token));
        isWhole = true;
    }

    /// <summary>What was sent without a sync stays until its note is deleted.</summary>
    public void Dispose()
    {
        abandoned.Cancel();
        Task.WhenAll(onTheWay.Select(each => each.Sending)).ContinueWith(static ended => ended.Exception, TaskScheduler.Default).Wait(CancellationToken.None);
        abandoned.Dispose();
    }

    private void SendPart()
    {
        if (upload is null)
        {
            BucketFiles.Wait(bucket.PutAsync(key + Note, ReadOnlyMemory<byte>.Empty, abandoned.Token));
            upload = BucketFiles.Wait(bucket.BeginUploadAsync(key, abandoned.Token));
        }
        int number = tags.Count + onTheWay.Count + 1;
        onTheWay.Enqueue((bucket.PutPartAsync(key, upload, number, part.AsMemory(0, filled), abandoned.Token), part));
        part = onTheWay.Count > AtOnce ? AwaitOldest() : new byte[PartBytes];
        filled = 0;
    }

    /// <summary>Gives its memory for the next.</summary>
    private byte[] AwaitOldest()
    {
        (Task<string> sending, byte[] sent) = onTheWay.Peek();
        tags.Add(BucketFiles.Wait(sending));
        onTheWay.Dequeue();
        return sent;
    }

    private void CompleteUpload(string name)
    {
        if (filled > 0)
            SendPart();
        while (onTheWay.Count > 0)
            AwaitOldest();
        BucketFiles.Wait(bucket.CompleteUploadAsync(key, name, tags, abandoned.Token));
    }
}
