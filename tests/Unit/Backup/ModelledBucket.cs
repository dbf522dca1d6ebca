using System.Security.Cryptography;
using Picodata.Backup;

namespace Picodata.Unit.Backup;

/// <summary>What one call of a bucket does instead of what it should.</summary>
internal enum BucketFault
{
    /// <summary>It fails, and nothing was done.</summary>
    Refused,

    /// <summary>It was done, and fails all the same: the answer was lost.</summary>
    AnswerLost,

    /// <summary>It says yes, and does nothing.</summary>
    Swallowed,

    /// <summary>It says yes, and keeps, or gives, the first half.</summary>
    Half,

    /// <summary>It says yes, and one bit is another one.</summary>
    Flipped,

    /// <summary>It says yes, and takes, or gives, what the call before it was about.</summary>
    Stale,

    /// <summary>It is done twice, and the second time with the parts doubled.</summary>
    Doubled,

    /// <summary>The process that asks is killed: neither this call nor any later one arrives.</summary>
    Killed,
}

/// <summary>A bucket in memory that keeps its contract, until one call that is to go wrong.</summary>
internal sealed class ModelledBucket : IBucket
{
    private readonly Lock door = new();
    private readonly SortedDictionary<string, byte[]> objects = new(StringComparer.Ordinal);
    private readonly Dictionary<string, (string Key, SortedDictionary<int, byte[]> Parts)> uploads = [];
    private byte[] before = [];
    private int calls, begun;
    private bool isKilled;

    /// <summary>Number of the call that goes wrong, counted from <see cref="Arm"/>; 0: none.</summary>
    private int at;

    private BucketFault fault;

    /// <summary>Told the number of each call before it is done.</summary>
    public Action<int>? OnCall { get; set; }

    /// <summary>True when the call that was to go wrong has come.</summary>
    public bool HasStruck => at > 0 && calls >= at;

    public IReadOnlyCollection<string> Keys => objects.Keys;

    /// <summary>Keys of uploads that nobody has completed or removed.</summary>
    public IReadOnlyCollection<string> Uploads => [.. uploads.Values.Select(upload => upload.Key)];

    /// <summary>Bytes of the parts of the object that was made of parts last.</summary>
    public IReadOnlyList<int> PartSizes { get; private set; } = [];

    /// <summary>From here on, the so-manyth call goes wrong.</summary>
    public void Arm(int call, BucketFault wrong) => (calls, at, fault, isKilled) = (0, call, wrong, false);

    /// <summary>Nothing goes wrong any more.</summary>
    public void Disarm() => Arm(0, default);

    /// <summary>Empty, as new.</summary>
    public void Clear()
    {
        objects.Clear();
        uploads.Clear();
        Disarm();
    }

    public byte[] Fetch(string key) => objects[key];

    public void Place(string key, byte[] bytes) => objects[key] = bytes;

    public Task<StoredObject?> FindAsync(string key, CancellationToken cancel) =>
        Ask(() => objects.TryGetValue(key, out byte[]? found) ? Describe(key, found) : null, wrong => wrong == BucketFault.Stale ? Describe(key, before) : null, cancel);

    public Task<IReadOnlyList<StoredObject>> ListAsync(string prefix, CancellationToken cancel) => Ask<IReadOnlyList<StoredObject>>(
        () =>
        [
            .. objects.Where(each => each.Key.StartsWith(prefix, StringComparison.Ordinal)).GroupBy(each => each.Key.IndexOf('/', prefix.Length) is >= 0 and var slash ? each.Key[..(slash + 1)] : each.Key)
                .Select(group => group.Key.EndsWith('/') ? new StoredObject(group.Key, 0, "", default) : Describe(group.Key, group.Single().Value)),
        ], _ => [], cancel);

    public Task ReadAsync(StoredObject source, long offset, Memory<byte> target, CancellationToken cancel) => Ask(
        () =>
        {
            byte[] found = objects.GetValueOrDefault(source.Key) ?? throw new FileNotFoundException($"{source.Key} is gone");
            if (Describe(source.Key, found).Tag != source.Tag)
                throw new IOException($"{source.Key} was replaced");
            found.AsSpan((int)offset, target.Length).CopyTo(target.Span);
            return 0;
        },
        wrong =>
        {
            byte[] wrongly = Spoil(objects[source.Key].AsSpan((int)offset, target.Length).ToArray(), wrong);
            wrongly.AsSpan(0, Math.Min(wrongly.Length, target.Length)).CopyTo(target.Span);
            return 0;
        }, cancel);

    public Task PutAsync(string key, ReadOnlyMemory<byte> bytes, CancellationToken cancel)
    {
        byte[] sent = bytes.ToArray();
        return Ask(() => Keep(key, sent), wrong => wrong == BucketFault.Swallowed ? 0 : Keep(key, Spoil(sent, wrong)), cancel);
    }

    public Task DeleteAsync(string key, CancellationToken cancel) => Ask(() => objects.Remove(key), _ => false, cancel);

    public Task<string> BeginUploadAsync(string key, CancellationToken cancel) => Ask(
        () =>
        {
            string name = $"upload {++begun}";
            uploads[name] = (key, []);
            return name;
        }, _ => "no upload", cancel);

    public Task<string> PutPartAsync(string key, string upload, int number, ReadOnlyMemory<byte> bytes, CancellationToken cancel)
    {
        byte[] sent = bytes.ToArray();
        return Ask(() => KeepPart(upload, number, sent), wrong => wrong == BucketFault.Swallowed ? TagOf(sent) : KeepPart(upload, number, Spoil(sent, wrong)), cancel);
    }

    public Task CompleteUploadAsync(string key, string upload, IReadOnlyList<string> tags, CancellationToken cancel) => Ask(
        () => Complete(upload, tags, parts => parts),
        wrong => wrong == BucketFault.Swallowed ? 0 : Complete(upload, tags, parts => wrong == BucketFault.Doubled ? parts.Concat(parts) : parts.SkipLast(1)), cancel);

    public Task AbortUploadsAsync(string key, CancellationToken cancel) => Ask(
        () =>
        {
            foreach (string name in uploads.Where(upload => upload.Value.Key == key).Select(upload => upload.Key).ToArray())
                uploads.Remove(name);
            return 0;
        }, _ => 0, cancel);

    private static StoredObject Describe(string key, byte[] bytes) => new(key, bytes.Length, TagOf(bytes), default);

    private static string TagOf(byte[] bytes) => Convert.ToHexString(SHA256.HashData(bytes));

    private int Keep(string key, byte[] bytes)
    {
        objects[key] = before = bytes;
        return 0;
    }

    private string KeepPart(string upload, int number, byte[] bytes)
    {
        if (!uploads.TryGetValue(upload, out (string, SortedDictionary<int, byte[]> Parts) found))
            throw new IOException("there is no such upload");
        found.Parts[number] = before = bytes;
        return TagOf(bytes);
    }

    private int Complete(string upload, IReadOnlyList<string> tags, Func<IEnumerable<byte[]>, IEnumerable<byte[]>> choose)
    {
        if (!uploads.Remove(upload, out (string Key, SortedDictionary<int, byte[]> Parts) found) || !found.Parts.Values.Select(TagOf).SequenceEqual(tags))
            throw new IOException("there is no upload of these parts");
        PartSizes = [.. found.Parts.Values.Select(part => part.Length)];
        return Keep(found.Key, [.. choose(found.Parts.Values).SelectMany(part => part)]);
    }

    private byte[] Spoil(byte[] bytes, BucketFault wrong)
    {
        switch (wrong)
        {
            case BucketFault.Half:
                return bytes[..(bytes.Length / 2)];
            case BucketFault.Stale:
                return before;
            case BucketFault.Doubled:
                return [.. bytes, .. bytes];
            case BucketFault.Flipped when bytes.Length > 0:
                bytes[bytes.Length / 2] ^= 16;
                return bytes;
            default:
                return bytes;
        }
    }

    /// <param name="act">What the call does.</param>
    /// <param name="fail">What it does when it says yes, and is to go wrong.</param>
    private async Task<T> Ask<T>(Func<T> act, Func<BucketFault, T> fail, CancellationToken cancel)
    {
        OnCall?.Invoke(calls + 1);
        cancel.ThrowIfCancellationRequested();
        await Task.CompletedTask.ConfigureAwait(ConfigureAwaitOptions.ForceYielding);
        lock (door)
        {
            bool isWrong = ++calls == at;
            isKilled |= isWrong && fault == BucketFault.Killed;
            if (isKilled || (isWrong && fault == BucketFault.Refused))
                throw new IOException("no answer");
            if (!isWrong)
                return act();
            if (fault != BucketFault.AnswerLost)
                return fail(fault);
            act();
            throw new IOException("no answer");
        }
    }
}
