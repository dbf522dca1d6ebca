using System.Buffers;
using System.IO.Pipelines;
using Picodata.Core;
using Picodata.Sql;
using Picodata.Sql.Types;

namespace Picodata.PgWire;

/// <summary>
/// The two directions of a <see cref="SessionRelay"/> that keeps direct statements and blocks from the home (docs/internals/direct.md).
///
/// 1. A statement is tried only while the session is at rest: its last note says that it has read all that was passed on.
/// 2. The client is written to in turns, and a turn ends between two messages.
/// 3. The home does not hear of a direct round. What that did to the unnamed statement is done there by a round of its own, in front of the next bytes.
/// 4. A block is handed over before any byte is passed on, and when it is old. Only who has <see cref="stepping"/> uses or ends it, or sends anything.
/// </summary>
internal sealed partial class DirectRelay(PipeReader fromClient, PipeWriter toClient, Stream upstream, DirectStatements direct)
{
    /// <summary>A block that is handed over costs more than one that begins at the home. So the next ones do, up to so many.</summary>
    private const int MostSkipped = 63;

    private static readonly byte[] CloseUnnamed = [(byte)'C', 0, 0, 0, 6, (byte)'S', 0];
    private static readonly byte[] Sync = [(byte)'S', 0, 0, 0, 4];
    private static readonly byte[] ParseComplete = [(byte)'1', 0, 0, 0, 4];
    private static readonly byte[] Ready = [(byte)'Z', 0, 0, 0, 5, (byte)TransactionStatus.Idle];
    private static readonly byte[] ReadyInBlock = [(byte)'Z', 0, 0, 0, 5, (byte)TransactionStatus.InTransaction];

    private readonly SemaphoreSlim turn = new(1), stepping = new(1);
    private readonly NameCache names = new(TypeContext.Default);
    private readonly DirectDraws draws = new();
    private volatile HomeLine home = new(upstream, toClient);
    private ClientBlock? block;
    private ITimer? blockLimit;

    /// <summary>Blocks that are still to begin at the home, and how many will behind the next one that is handed over.</summary>
    private (int Left, int Next) skipped;

    /// <summary>A timestamp of when the next round for the home was tried as a direct one; null when it was not.</summary>
    private long? triedAt;

    /// <summary>The round that the home is owed, or null.</summary>
    private byte[]? owed;

    /// <inheritdoc cref="HomeMessages.MayEndWithError"/>
    public bool MayEndWithError => home.Messages.MayEndWithError;

    /// <summary>To the present session.</summary>
    public Stream Upstream => home.Stream;

    /// <summary>The client's bytes; true when it ended.</summary>
    public async Task<bool> ForwardAsync(CancellationToken cancel)
    {
        for (bool isGuest = false; ;)
        {
            ValueTask<ReadResult> reading = fromClient.ReadAsync(cancel);
            ReadResult read = isGuest ? await SharedThread.LeaveDuring(reading) : await reading.ConfigureAwait(false);
            isGuest = false;
            ReadOnlySequence<byte> buffer = read.Buffer;
            while (!buffer.IsEmpty)
            {
                if (isGuest)
                {
                    await PoolThread.Anew;
                }

                ValueTask<int> running = TryRunAsync(buffer, cancel);
                isGuest = !running.IsCompleted;
                int taken = await running.ConfigureAwait(false);
                if (taken == 0)
                {
                    await PassOnAsync(buffer, cancel).ConfigureAwait(false);
                }

                buffer = buffer.Slice(taken == 0 ? buffer.Length : taken);
            }

            fromClient.AdvanceTo(read.Buffer.End);
            if (read.IsCompleted || read.IsCanceled)
            {
                return true;
            }
        }
    }

    /// <summary>The home's bytes, until the client ends, or a session that no other can go on for.</summary>
    public async Task ReturnAsync(CancellationToken cancel)
    {
        byte[] buffer = new byte[16 * 1024];
        bool hasTurn = false;
        while (await home.ReadAsync(buffer, cancel).ConfigureAwait(false) is var count && (count > 0 || (!hasTurn && await TryResumeAsync(cancel).ConfigureAwait(false))))
        {
            if (!hasTurn)
            {
                await turn.WaitAsync(cancel).ConfigureAwait(false);
            }

            home.Messages.Sort(buffer.AsSpan(0, count));
            if ((await toClient.FlushAsync(cancel).ConfigureAwait(false)).IsCompleted)
            {
                return;
            }

            hasTurn = home.Messages.IsInMessage;
            if (!hasTurn)
            {
                turn.Release();
            }
        }
    }

    /// <summary>Behind both directions: a block that is open is rolled back.</summary>
    public async Task EndAsync()
    {
        await stepping.WaitAsync().ConfigureAwait(false);
        blockLimit?.Dispose();
        block?.Leave(commits: false);
        block = null;
        stepping.Release();
        await Upstream.DisposeAsync().ConfigureAwait(false);
    }

    /// <summary>Gives the bytes of the round that it has answered; 0 when they are for the home.</summary>
    private async ValueTask<int> TryRunAsync(ReadOnlySequence<byte> buffer, CancellationToken cancel)
    {
        DirectRound round = default;
        byte[]? answer = null, ready;
        await stepping.WaitAsync(cancel).ConfigureAwait(false);
        try
        {
            if (home.Rest is { Profile: not null } rest && direct.Places.IsSpread && DirectRound.Read(buffer, names) is { } read
                && (read.Parse.IsEmpty || !DirectSessions.SendsMetadata(rest.Profile))
                && (read.Text ?? home.Messages.Statements.GetValueOrDefault(read.StatementName)?.Direct) is { } text)
            {
                (round, triedAt) = (read, direct.Places.Time.GetTimestamp());
                answer = await (block is null ? RunAtRestAsync(read, rest, text) : RunInBlockAsync(read, rest, text)).ConfigureAwait(false);
            }

            if (answer is null)
            {
                return 0;
            }

            triedAt = null;
            draws.TakePending();
            if (round.Text is not null)
            {
                home.Messages.Statements.Remove("");
                owed = [.. CloseUnnamed, .. round.Parse.Span, .. Sync];
            }

            ready = !round.HasEnd ? [] : block is null ? Ready : ReadyInBlock;
        }
        finally
        {
            stepping.Release();
        }

        await turn.WaitAsync(cancel).ConfigureAwait(false);
        toClient.Write(round.Parse.IsEmpty ? [] : ParseComplete);
        toClient.Write(answer);
        toClient.Write(ready);
        await (round.HasEnd ? toClient.FlushAsync(cancel) : default).ConfigureAwait(false);
        turn.Release();
        return round.Length;
    }

    private async ValueTask<byte[]?> RunAtRestAsync(DirectRound round, SessionRest rest, DirectText text)
    {
        if (round.CommandOf(text) is not { } command)
        {
            DirectRequest request = round.RequestOf(rest.Profile!, text);
            return round.HasEnd ? (await direct.RunAsync(request, draws, block: null).ConfigureAwait(false)).Answer : null;
        }

        if (command.Verb != BlockVerb.Begin || !rest.HasBlocks || skipped.Left > 0)
        {
            skipped.Left -= command.Verb == BlockVerb.Begin && skipped.Left > 0 ? 1 : 0;
            return null;
        }

        TimeProvider time = direct.Places.Time;
        block = new ClientBlock(direct, rest.Profile!, new BlockState(Guid.NewGuid(), time.GetUtcNow(), command.IsReadOnly) { LastText = text.Sql });
        blockLimit ??= time.CreateTimer(_ => _ = HandOverOldAsync(), null, Timeout.InfiniteTimeSpan, Timeout.InfiniteTimeSpan);
        blockLimit.Change(direct.Places.BlockTime, Timeout.InfiniteTimeSpan);
        return round.AnswerOf(command);
    }

    private async ValueTask<byte[]?> RunInBlockAsync(DirectRound round, SessionRest rest, DirectText text)
    {
        BlockCommand? command = round.CommandOf(text);
        if (command is { Verb: not (BlockVerb.Commit or BlockVerb.Rollback) })
        {
            return block!.TryRun(command, text.Sql) ? round.AnswerOf(command) : null;
        }

        if (!round.HasEnd)
        {
            return null;
        }

        if (command is null)
        {
            return await block!.RunAsync(round.RequestOf(rest.Profile!, text), draws).ConfigureAwait(false);
        }

        if ((command == BlockCommand.Commit ? await block!.CommitAsync().ConfigureAwait(false) : block!.Leave(commits: false)) is not { } error)
        {
            return null;
        }

        blockLimit!.Change(Timeout.InfiniteTimeSpan, Timeout.InfiniteTimeSpan);
        (block, skipped.Next) = (null, skipped.Next / 2);
        return round.AnswerOf(command, error);
    }

    private async Task HandOverOldAsync()
    {
        await stepping.WaitAsync().ConfigureAwait(false);
        try
        {
            if (block?.TimeLeft is { Ticks: > 0 } left)
            {
                blockLimit!.Change(left + TimeSpan.FromMilliseconds(1), Timeout.InfiniteTimeSpan);
            }
            else if (resuming is null)
            {
                // Without a session the block stays where it is.
                await HandOverAsync(CancellationToken.None).ConfigureAwait(false);
            }
        }
        catch (Exception ended) when (PgConnection.IsLoss(ended))
        {
            // the connection ends
        }
        finally
        {
            stepping.Release();
        }
    }

    /// <summary>Nothing when no block is open.</summary>
    private async ValueTask HandOverAsync(CancellationToken cancel)
    {
        if (block is not { State: var state })
        {
            return;
        }

        blockLimit!.Change(Timeout.InfiniteTimeSpan, Timeout.InfiniteTimeSpan);
        skipped = state.Parts.Count == 0 ? skipped : (skipped.Next, Math.Min((skipped.Next * 2) + 1, MostSkipped));

        // in front of the block: an error that nobody is told of must not fail it
        await SendAsync(default, paysOwed: true, cancel).ConfigureAwait(false);
        block = null;
    }

    private async ValueTask PassOnAsync(ReadOnlySequence<byte> buffer, CancellationToken cancel)
    {
        await stepping.WaitAsync(cancel).ConfigureAwait(false);
        while (resuming is { } session)
        {
            stepping.Release();
            await session.WaitAsync(cancel).ConfigureAwait(false);
            await stepping.WaitAsync(cancel).ConfigureAwait(false);
        }

        try
        {
            await HandOverAsync(cancel).ConfigureAwait(false);
            foreach (ReadOnlyMemory<byte> piece in buffer)
            {
                await SendAsync(piece, paysOwed: !EndsUnnamed(piece.Span), cancel).ConfigureAwait(false);
            }
        }
        finally
        {
            stepping.Release();
        }
    }

    /// <summary>The first bytes that end a rest tell the session what it has missed.</summary>
    private async ValueTask SendAsync(ReadOnlyMemory<byte> bytes, bool paysOwed, CancellationToken cancel)
    {
        TimeSpan attempt = triedAt is { } began ? direct.Places.Time.GetElapsedTime(began) : default;
        byte[] round = paysOwed ? owed ?? [] : [], note = home.Rest is { } rest ? RelayNotes.Write(rest, draws, attempt, block?.State) : [];
        if (round.Length > 0)
        {
            home.Messages.DropAnswer();
        }

        bytes = round.Length + note.Length == 0 ? bytes : (byte[])[.. round, .. note, .. bytes.Span];
        (owed, triedAt) = (null, null);
        draws.Clear();
        await home.SendAsync(bytes, cancel).ConfigureAwait(false);
    }

    /// <summary>True for messages that put an end to the unnamed statement themselves.</summary>
    private static bool EndsUnnamed(ReadOnlySpan<byte> next) => next is [(byte)'Q' or (byte)'X', ..] or [(byte)'P', _, _, _, _, 0, ..];
}
