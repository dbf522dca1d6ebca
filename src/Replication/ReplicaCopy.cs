using Picodata.Core;
using Picodata.Storage;
using Picodata.Storage.Files;

namespace Picodata.Replication;

/// <summary>What a copy is made from and where it goes.</summary>
public sealed record CopyRequest
{
    /// <summary>Disk, time and log of the instance.</summary>
    public required StorageEnvironment Storage { get; init; }

    /// <summary>The instance's directory; made when it is not there. No database may be open on it.</summary>
    public required string Directory { get; init; }

    /// <summary>Name of the instance.</summary>
    public required string Name { get; init; }

    /// <summary>UUID of the instance, as the catalog knows it.</summary>
    public required Guid InstanceUuid { get; init; }

    public required Guid ReplicasetUuid { get; init; }

    public required Guid ClusterUuid { get; init; }

    /// <summary>iproto address of the primary.</summary>
    public required string PrimaryAddress { get; init; }

    /// <summary>Rows of replica-local spaces to take over from the old files (<see cref="Database.LocalRows"/>).</summary>
    public IReadOnlyList<(uint SpaceId, ReadOnlyMemory<byte> Tuple)> LocalRows { get; init; } = [];

    /// <summary>Ask for packed rows, as of <see cref="ReplicationOptions.Compress"/>.</summary>
    public bool Compress { get; init; }

    /// <summary>Told the rows received so far, now and then.</summary>
    public Action<long> OnProgress { get; init; } = static _ => { };
}

/// <summary>Receives all rows of a replicaset from its primary as the first snapshot of a directory.</summary>
public static class ReplicaCopy
{
    /// <summary>
    /// When it returns, the directory holds the copy and opens as the instance's own; the old files end in <c>.superseded</c>. When it throws
    /// (<see cref="PeerException"/>, <see cref="IOException"/>, <see cref="InvalidDataException"/>), the directory is as it was. Returns the LSN of the copy.
    /// </summary>
    public static async Task<long> ReceiveAsync(CopyRequest request, IPeerNetwork network, CancellationToken cancel)
    {
        IFileSystem files = request.Storage.Files;
        if (!files.DirectoryExists(request.Directory))
        {
            files.CreateDirectory(request.Directory);
            if (Path.GetDirectoryName(request.Directory) is { Length: > 0 } parent)
                files.SyncDirectory(parent);
        }
        using IDisposable held = files.LockDirectory(request.Directory);
        var opening = new Opening(request.ReplicasetUuid, request.ClusterUuid, request.Name, request.InstanceUuid, 0, 0, default, WantsCopy: true, request.Compress);
        using var silence = new SilenceLimit(ReplicationWire.CopySilence, request.Storage.Time, cancel);
        try
        {
            Stream stream = await network.OpenAsync(request.PrimaryAddress, ReplicationWire.Service, opening.Encode(), silence.Token).ConfigureAwait(false);
            await using (stream.ConfigureAwait(false))
            {
                using var frames = new FrameStream(stream, silence);
                return await ReceiveAsync(request, frames, silence).ConfigureAwait(false);
            }
        }
        catch (OperationCanceledException) when (silence.IsOver && !cancel.IsCancellationRequested)
        {
            throw new IOException($"{request.PrimaryAddress} has sent nothing for {ReplicationWire.CopySilence.TotalSeconds:F0} s");
        }
    }

    private static async Task<long> ReceiveAsync(CopyRequest request, FrameStream frames, SilenceLimit silence)
    {
        await ExpectAsync(frames, FrameKind.Image, silence.Token).ConfigureAwait(false);
        long lsn = ReplicationWire.ReadLong(frames.Body.Span, 0);
        if (!VClock.TryParse(System.Text.Encoding.ASCII.GetString(frames.Body.Span[8..]), out VClock clock))
            throw new InvalidDataException("a copy with a vector clock that cannot be read");
        using ReceivedSnapshot snapshot = ReceivedSnapshot.Begin(request.Storage, request.Directory, request.InstanceUuid, clock, request.LocalRows);
        while (true)
        {
            if (!await frames.ReadAsync(silence.Token).ConfigureAwait(false))
                throw new EndOfStreamException("the primary aborted the copy");
            silence.Begin();
            if (frames.Kind == FrameKind.ImageEnd)
                break;
            if (frames.Kind != FrameKind.ImageRows)
                throw new InvalidDataException($"unexpected frame {frames.Kind} in a copy");
            Take(frames.Rows(ReplicationWire.ImageHead), (space, tuple) => snapshot.Add(space, tuple.Span));
            request.OnProgress(snapshot.Rows);
        }
        long sent = ReplicationWire.ReadLong(frames.Body.Span, 0);
        if (sent != snapshot.Rows)
            throw new InvalidDataException($"{sent} rows were sent, but {snapshot.Rows} were received");
        snapshot.Complete();
        return lsn;
    }

    private static async ValueTask ExpectAsync(FrameStream frames, FrameKind kind, CancellationToken cancel)
    {
        if (!await frames.ReadAsync(cancel).ConfigureAwait(false))
            throw new EndOfStreamException("the primary closed the stream");
        if (frames.Kind != kind || frames.Body.Length < 8)
            throw new InvalidDataException($"expected frame {kind}, got {frames.Kind}");
    }

    /// <summary>Tells the rows of an IMAGE_ROWS frame.</summary>
    internal static void Take(ReadOnlyMemory<byte> rows, Action<uint, ReadOnlyMemory<byte>> tell)
    {
        while (rows.Length > 0)
        {
            if (rows.Length < 8)
                throw new InvalidDataException("truncated rows in a copy");
            uint space = System.Buffers.Binary.BinaryPrimitives.ReadUInt32LittleEndian(rows.Span);
            int length = System.Buffers.Binary.BinaryPrimitives.ReadInt32LittleEndian(rows.Span[4..]);
            if (length < 0 || length > rows.Length - 8)
                throw new InvalidDataException("truncated rows in a copy");
            tell(space, rows.Slice(8, length));
            rows = rows[(8 + length)..];
        }
    }
}
