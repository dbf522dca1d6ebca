using System.Collections.Concurrent;
using System.Net;
using System.Runtime.InteropServices;
using System.Security.Cryptography;
using Amazon.Runtime;
using Amazon.S3;
using Amazon.S3.Model;
using Picodata.Backup;

namespace Picodata.Server;

/// <summary>A bucket behind the S3 protocol. The library tries again what may succeed then, and corrects for a wrong clock.</summary>
internal sealed class S3Bucket(string name, BucketSettings settings, BucketCredentials credentials, IAmazonS3 client) : IBucket
{
    /// <summary>The error of a call that was tried again, and had succeeded before.</summary>
    private const string NoSuchUpload = "NoSuchUpload";

    private const int ReadAttempts = 4;

    /// <summary>Of so many objects that were put last the version is known.</summary>
    private const int KnownVersions = 4096;

    private readonly ConcurrentDictionary<string, string> versions = new(StringComparer.Ordinal);
    private readonly ConcurrentQueue<string> putLast = new();
    private volatile bool mayErase = true;

    public Task<StoredObject?> FindAsync(string key, CancellationToken cancel) => AskAsync<StoredObject?>(
        async () =>
        {
            try
            {
                GetObjectMetadataResponse found = await client.GetObjectMetadataAsync(new GetObjectMetadataRequest { BucketName = name, Key = key }, cancel);
                return new StoredObject(key, found.ContentLength, found.ETag, found.LastModified ?? default);
            }
            catch (AmazonS3Exception refused) when (refused.StatusCode is HttpStatusCode.NotFound or HttpStatusCode.Forbidden or HttpStatusCode.BadRequest)
            {
                // this answer has no text: a list tells whether the bucket is missing, and what is wrong with the credentials
                await client.ListObjectsV2Async(new ListObjectsV2Request { BucketName = name, Prefix = key, MaxKeys = 1 }, cancel);
                if (refused.StatusCode == HttpStatusCode.NotFound)
                {
                    return null;
                }

                throw;
            }
        }, cancel);

    public Task<IReadOnlyList<StoredObject>> ListAsync(string prefix, CancellationToken cancel) => AskAsync<IReadOnlyList<StoredObject>>(
        async () =>
        {
            var found = new List<StoredObject>();
            var request = new ListObjectsV2Request { BucketName = name, Prefix = prefix, Delimiter = "/" };
            ListObjectsV2Response page;
            do
            {
                page = await client.ListObjectsV2Async(request, cancel);
                found.AddRange((page.S3Objects ?? []).Select(each => new StoredObject(each.Key, each.Size ?? 0, each.ETag, each.LastModified ?? default)));
                found.AddRange((page.CommonPrefixes ?? []).Select(each => new StoredObject(each, 0, "", default)));
                request.ContinuationToken = page.NextContinuationToken;
            }
            while (page.IsTruncated == true);
            return found;
        }, cancel);

    public Task ReadAsync(StoredObject source, long offset, Memory<byte> target, CancellationToken cancel) => AskAsync(
        async () =>
        {
            var request = new GetObjectRequest { BucketName = name, Key = source.Key, ByteRange = new ByteRange(offset, offset + target.Length - 1), EtagToMatch = source.Tag };
            for (int attempt = 1; ; attempt++)
            {
                using var limit = CancellationTokenSource.CreateLinkedTokenSource(cancel);
                limit.CancelAfter(BucketSettings.CallLimit);
                try
                {
                    using GetObjectResponse found = await client.GetObjectAsync(request, limit.Token);
                    await found.ResponseStream.ReadExactlyAsync(target, limit.Token);
                    return 0;
                }
                catch (Exception cut) when (attempt < ReadAttempts && (cut is IOException or HttpRequestException || (cut is OperationCanceledException && !cancel.IsCancellationRequested)))
                {
                    // the library does not read the answer's body: a connection that breaks or hangs there is ours to mend
                }
            }
        }, cancel);

    public Task PutAsync(string key, ReadOnlyMemory<byte> bytes, CancellationToken cancel) => AskAsync(
        async () =>
        {
            var request = new PutObjectRequest { BucketName = name, Key = key, InputStream = Read(bytes), MD5Digest = Digest(bytes), UseChunkEncoding = false };
            if ((await client.PutObjectAsync(request, cancel)).VersionId is { Length: > 0 } version && mayErase)
            {
                versions[key] = version;
                putLast.Enqueue(key);
                if (putLast.Count > KnownVersions && putLast.TryDequeue(out string? old))
                {
                    versions.TryRemove(old, out _);
                }
            }

            return 0;
        }, cancel);

    /// <summary>
    /// A bucket that keeps old versions keeps what is deleted, and a marker for it: each second of an archive leaves four of them. What was put here, and is of no use any more, goes without a trace where that is allowed.
    /// </summary>
    public Task DeleteAsync(string key, CancellationToken cancel) => AskAsync(
        async () =>
        {
            if (!versions.TryRemove(key, out string? version) || !await EraseAsync(key, version, cancel))
            {
                await client.DeleteObjectAsync(name, key, cancel);
            }

            return 0;
        }, cancel);

    public Task<string> BeginUploadAsync(string key, CancellationToken cancel) => AskAsync(async () => (await client.InitiateMultipartUploadAsync(name, key, cancel)).UploadId, cancel);

    public Task<string> PutPartAsync(string key, string upload, int number, ReadOnlyMemory<byte> bytes, CancellationToken cancel) => AskAsync(
        async () =>
        {
            var request = new UploadPartRequest { BucketName = name, Key = key, UploadId = upload, PartNumber = number, InputStream = Read(bytes), MD5Digest = Digest(bytes), PartSize = bytes.Length, UseChunkEncoding = false };
            return (await client.UploadPartAsync(request, cancel)).ETag;
        }, cancel);

    public Task CompleteUploadAsync(string key, string upload, IReadOnlyList<string> tags, CancellationToken cancel) => AskAsync(
        async () =>
        {
            try
            {
                await client.CompleteMultipartUploadAsync(new CompleteMultipartUploadRequest { BucketName = name, Key = key, UploadId = upload, PartETags = [.. tags.Select((tag, i) => new PartETag(i + 1, tag))] }, cancel);
            }
            catch (AmazonS3Exception gone) when (gone.ErrorCode == NoSuchUpload)
            {
                // an answer was lost, and the call repeated: then the object is there
                await client.GetObjectMetadataAsync(name, key, cancel);
            }

            return 0;
        }, cancel);

    public Task AbortUploadsAsync(string key, CancellationToken cancel) => AskAsync(
        async () =>
        {
            ListMultipartUploadsResponse found;
            try
            {
                // the whole key as prefix: some storages list no others
                found = await client.ListMultipartUploadsAsync(new ListMultipartUploadsRequest { BucketName = name, Prefix = key }, cancel);
            }
            catch (AmazonS3Exception unknown) when (unknown.StatusCode == HttpStatusCode.NotImplemented)
            {
                return 0; // a storage that lists none removes them by a rule of its own, or never: backups go on all the same
            }

            foreach (MultipartUpload left in (found.MultipartUploads ?? []).Where(left => left.Key == key))
            {
                try
                {
                    await client.AbortMultipartUploadAsync(name, key, left.UploadId, cancel);
                }
                catch (AmazonS3Exception gone) when (gone.ErrorCode == NoSuchUpload)
                {
                    // so it is gone
                }
            }

            return 0;
        }, cancel);

    /// <summary>False when something is left to be deleted: a call whose answer was lost has made two versions.</summary>
    private async Task<bool> EraseAsync(string key, string version, CancellationToken cancel)
    {
        try
        {
            await client.DeleteObjectAsync(new DeleteObjectRequest { BucketName = name, Key = key, VersionId = version }, cancel);
            await client.GetObjectMetadataAsync(name, key, cancel);
            return false;
        }
        catch (AmazonS3Exception gone) when (gone.StatusCode == HttpStatusCode.NotFound)
        {
            return true;
        }
        catch (AmazonS3Exception refused) when (!BucketFailure.IsOfCredentials(refused))
        {
            mayErase = false;
            return false;
        }
    }

    private static MemoryStream Read(ReadOnlyMemory<byte> bytes) =>
        MemoryMarshal.TryGetArray(bytes, out ArraySegment<byte> part) && part.Array is { } array ? new MemoryStream(array, part.Offset, part.Count, writable: false) : new MemoryStream(bytes.ToArray());

    /// <summary>Buckets with object lock take nothing without one, and this is the one that all storages know.</summary>
    private static string? Digest(ReadOnlyMemory<byte> bytes)
    {
        try
        {
            return Convert.ToBase64String(MD5.HashData(bytes.Span));
        }
        catch (CryptographicException)
        {
            return null; // a machine whose rules forbid MD5: all but such buckets do without
        }
    }

    private async Task<T> AskAsync<T>(Func<Task<T>> ask, CancellationToken cancel)
    {
        try
        {
            try
            {
                return await ask();
            }
            catch (AmazonS3Exception refused) when (BucketFailure.IsOfCredentials(refused))
            {
                credentials.Forget(); // they may have been exchanged since
                return await ask();
            }
        }
        catch (AmazonS3Exception gone) when (gone.ErrorCode == "NoSuchKey")
        {
            throw new FileNotFoundException(BucketFailure.Describe(gone, name, settings), gone);
        }
        catch (Exception failure) when (failure is not OperationCanceledException || !cancel.IsCancellationRequested)
        {
            throw new IOException(BucketFailure.Describe(failure, name, settings), failure);
        }
    }
}
