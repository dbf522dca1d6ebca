using System.Text;
using System.Text.Json;
using Picodata.Core;
using Picodata.Storage;

namespace Picodata.Backup;

/// <summary>Sends an order to a replicaset's <see cref="PartWriter"/>, and passes on its messages until it has ended.</summary>
public delegate Task PartRequest(ReadOnlyMemory<byte> order, Action<ReadOnlyMemory<byte>> receive, CancellationToken cancel);

/// <summary>A replicaset that writes a part of a backup.</summary>
/// <param name="TableIds">The tables of which it has buckets.</param>
public sealed record PartSource(MarkedPart Position, IReadOnlyList<uint> TableIds, PartRequest Request)
{
    /// <summary>Receives the bytes of rows that it has read, and of all its rows.</summary>
    public Action<long, long> Progress { get; init; } = static (_, _) => { };

    /// <summary>Receives the reason why its part of an incremental backup is a snapshot.</summary>
    public Action<string> IsFull { get; init; } = static _ => { };

    /// <summary>Receives its <see cref="PartWriter.ArchiveProtection"/>.</summary>
    public Action<string?> HasArchive { get; init; } = static _ => { };
}

/// <summary>The home's side of the parts of one backup. They are written side by side. Disposing stops those that have not ended.</summary>
internal sealed class PartCollector : IDisposable
{
    private readonly IFileSystem files;
    private readonly string directory;
    private readonly IReadOnlyList<PartSource> sources;
    private readonly CancellationTokenSource ending;
    private readonly Task<PartResult[]> results;

    /// <param name="parent">The backup that this one continues; null for a full one.</param>
    public PartCollector(IFileSystem files, BackupOrder backup, BackupSeal? seal, BackupManifest? parent, CancellationToken cancel)
    {
        (this.files, directory, sources) = (files, Path.Combine(backup.Root, backup.About.Name), backup.Parts);
        ending = CancellationTokenSource.CreateLinkedTokenSource(cancel);
        results = Task.WhenAll(sources.Select(source => CollectAsync(source, new PartOrder(
            directory, backup.MarkText, backup.About.Moment, source.TableIds, parent?.PartOf(source.Position.Uuid)?.Place, seal?.DataKey,
            parent is not null, backup.IsCopyOnly))));
    }

    /// <summary>Waits for all parts, and adds them to a manifest that has the home's files.</summary>
    /// <param name="census">Of the home's rows.</param>
    public BackupManifest AddTo(BackupManifest manifest, TableCensus census)
    {
        PartResult[] parts = results.GetAwaiter().GetResult();
        census.Include(parts.SelectMany(part => part.Tables));
        return manifest with
        {
            Files = [.. manifest.Files, .. parts.SelectMany(part => part.Files)],
            Tables = census.Tables(),
            Parts = [.. sources.Zip(parts, Describe)],
        };
    }

    public void Dispose()
    {
        ending.Cancel();
        ((Task)results).ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing).GetAwaiter().GetResult();
        ending.Dispose();
    }

    private static BackedPart Describe(PartSource source, PartResult result)
    {
        (string name, Guid uuid, LogPlace place) = source.Position;
        return new BackedPart(name, uuid, place.Term, place.TermStart, place.Lsn, source.TableIds) { Memory = result.Memory };
    }

    private async Task<PartResult> CollectAsync(PartSource source, PartOrder order)
    {
        using var receiver = new Receiver(files, directory, source);
        byte[] request = JsonSerializer.SerializeToUtf8Bytes(order, PartJson.Default.PartOrder);
        await source.Request(request, message => receiver.Take(message.Span), ending.Token).ConfigureAwait(false);
        PartResult result = receiver.Result ?? throw new IOException($"replicaset {source.Position.Replicaset} did not finish its part");
        if (result.WhyFull is { } reason)
        {
            source.IsFull(reason);
        }

        source.HasArchive(result.ArchiveProtection);
        return result;
    }

    /// <summary>Carries out the messages of one replicaset.</summary>
    private sealed class Receiver(IFileSystem files, string directory, PartSource source) : IDisposable
    {
        private IFile? file;
        private long length;

        public PartResult? Result { get; private set; }

        public void Take(ReadOnlySpan<byte> message)
        {
            ReadOnlySpan<byte> body = message[1..];
            switch ((PartMessage)message[0])
            {
                case PartMessage.Create:
                    Dispose();
                    (file, length) = (files.Create(PathOf(body)), 0);
                    break;
                case PartMessage.Write:
                    file!.Write(length, body);
                    length += body.Length;
                    break;
                case PartMessage.Reserve:
                    file!.Reserve(0, BitConverter.ToInt64(body));
                    break;
                case PartMessage.Sync:
                    file!.Sync();
                    break;
                case PartMessage.Delete:
                    Dispose();
                    FileTree.Remove(files, PathOf(body));
                    break;
                case PartMessage.Progress:
                    source.Progress(BitConverter.ToInt64(body), BitConverter.ToInt64(body[sizeof(long)..]));
                    break;
                case PartMessage.Done:
                    Result = JsonSerializer.Deserialize(body, PartJson.Default.PartResult);
                    break;
                default:
                    throw new IOException($"replicaset {source.Position.Replicaset} sent a message of the unknown kind {message[0]}");
            }
        }

        public void Dispose()
        {
            file?.Dispose();
            file = null;
        }

        private string PathOf(ReadOnlySpan<byte> name) => Path.Combine(directory, Path.GetFileName(Encoding.UTF8.GetString(name)));
    }
}
