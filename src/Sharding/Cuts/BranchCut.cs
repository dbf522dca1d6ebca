using System.Threading.Channels;
using Picodata.Core;
using Picodata.Storage;
using Picodata.Storage.Files;

namespace Picodata.Sharding;

/// <summary>
/// Writes a replicaset's part of a backup. Runs on a thread of its own, and reports failures as <see cref="DbException"/>.
/// </summary>
/// <param name="order">What the home has asked for.</param>
/// <param name="send">Sends a message, which is not empty, to the home. It blocks while the home is slower.</param>
public delegate void PartMaker(DatabaseImage image, ReadOnlyMemory<byte> order, Action<byte[]> send, CancellationToken cancel);

/// <summary>What a replicaset's primary offers for backups and marks.</summary>
public sealed record PartOptions
{
    /// <summary>Null: it writes no parts.</summary>
    public PartMaker? Maker { get; init; }

    /// <summary>Starts the thread of <see cref="Maker"/>.</summary>
    public ThreadSource Threads { get; init; } = ThreadSource.System;

    /// <summary>Returns the LSN up to which its log is archived, or null if it is not archived.</summary>
    public Func<long?> ArchivedLsn { get; init; } = static () => null;

    /// <summary>Receives the <see cref="Database.Activity"/> at each cut that the home has confirmed.</summary>
    public Action<long> Confirmed { get; init; } = static _ => { };
}

/// <summary>The acknowledged position of a replicaset at a cut.</summary>
public readonly record struct CutPosition(Guid Replicaset, LogPlace Place)
{
    internal static CutPosition Decode(ReadOnlySpan<byte> bytes)
    {
        var reader = new MsgPackReader(bytes);
        return new CutPosition(new Guid(reader.ReadBinary()), new LogPlace(reader.ReadInt64(), reader.ReadInt64(), reader.ReadInt64()));
    }

    internal byte[] Encode()
    {
        var writer = new MsgPackWriter(64);
        writer.WriteBinary(Replicaset.ToByteArray());
        writer.WriteInt64(Place.Term);
        writer.WriteInt64(Place.TermStart);
        writer.WriteInt64(Place.Lsn);
        return writer.ToArray();
    }
}

/// <summary>How far a replicaset's log is.</summary>
/// <param name="Activity"><see cref="Database.Activity"/>.</param>
/// <param name="ArchivedLsn">Null if the log is not archived.</param>
public readonly record struct LogProgress(long Activity, long? ArchivedLsn);

/// <summary>
/// One replicaset's side of a cut: its image, and the part of a backup that is written from it. Calls come one at a time.
/// </summary>
internal sealed class BranchCut(Database database, DatabaseImage image, PartOptions options) : IAsyncDisposable
{
    private const int MessagesAhead = 4;

    private readonly CancellationTokenSource ending = new();
    private Channel<byte[]>? messages;
    private Task making = Task.CompletedTask;

    /// <inheritdoc cref="Database.Activity"/>
    public long Activity => database.ActivityAt(image.Lsn);

    public async ValueTask<CutPosition> ConfirmAsync(CancellationToken cancel)
    {
        await database.WaitDurableAsync(image.Number, cancel).ConfigureAwait(false);
        options.Confirmed(Activity);
        return new CutPosition(database.ReplicasetUuid, LogPlace.In(database.Reigns(), image.Lsn));
    }

    /// <inheritdoc cref="IBranch.MakePartAsync"/>
    public async ValueTask<ReadOnlyMemory<byte>> NextAsync(ReadOnlyMemory<byte> order, CancellationToken cancel, CancellationToken stop)
    {
        ChannelReader<byte[]> reader = (messages ??= Begin(order.ToArray())).Reader;
        using var either = CancellationTokenSource.CreateLinkedTokenSource(cancel, stop);
        try
        {
            if (await reader.WaitToReadAsync(either.Token).ConfigureAwait(false) && reader.TryRead(out byte[]? message))
            {
                return message;
            }
        }
        catch (OperationCanceledException) when (!cancel.IsCancellationRequested)
        {
            // The home removes the backup's directory after this answer, so the writer must have ended.
            await ending.CancelAsync().ConfigureAwait(false);
            await making.ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
            throw new DbException(SqlStates.QueryCanceled, "the backup was cancelled");
        }

        await making.ConfigureAwait(false);
        return default;
    }

    public async ValueTask DisposeAsync()
    {
        await ending.CancelAsync().ConfigureAwait(false);
        await making.ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
        image.Dispose();
        ending.Dispose();
    }

    private Channel<byte[]> Begin(byte[] order)
    {
        PartMaker make = options.Maker
            ?? throw new DbException(SqlStates.CannotConnectNow, "the instance cannot write a part of a backup yet");
        var channel = Channel.CreateBounded<byte[]>(MessagesAhead);
        making = options.Threads.RunAsync("picodata backup", Make);
        return channel;

        void Make()
        {
            try
            {
                make(image, order, message => channel.Writer.WriteAsync(message, ending.Token).AsTask().GetAwaiter().GetResult(),
                    ending.Token);
            }
            finally
            {
                channel.Writer.Complete();
            }
        }
    }
}
