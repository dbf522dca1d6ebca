using System.Buffers;
using System.IO.Pipelines;
using Picodata.Core;
using Picodata.Sql;

namespace Picodata.PgWire;

/// <summary>
/// The two directions of a <see cref="SessionRelay"/> that keeps direct statements and blocks from the home (docs/internals/direct.md).
///
/// 1. A statement is tried only while the session is at rest: its last note says that it has read all that was passed on.
/// 2. The client is written to in turns, and a turn ends between two messages.
/// 3. The home does not hear of a direct round. What that did to the session is part of the next news.
/// 4. A block is handed over before any byte is passed on, and when it is due.
/// 5. Only the holder of <see cref="stepping"/> uses or ends a block, or sends anything.
/// </summary>
/// <param name="traced">Null where traces are off, as <paramref name="spans"/>.</param>
internal sealed partial class DirectRelay(
    PipeReader fromClient, PipeWriter toClient, Stream upstream, DirectStatements direct, TracedRelay? traced, DirectSpans? spans)
{
    private readonly SemaphoreSlim turn = new(1), stepping = new(1);
    private volatile HomeLine home = new(upstream, toClient);

    /// <summary>Cancelled when the relay ends.</summary>
    private CancellationToken life;

    /// <summary>The last piece of a streamed answer has ended inside a message, and so has kept the turn.</summary>
    private bool isInPiece;

    private bool hasExpired;

    /// <inheritdoc cref="HomeMessages.MayEndWithError"/>
    public bool MayEndWithError => home.Messages.MayEndWithError && !isInPiece;

    /// <summary>To the present session.</summary>
    public Stream Upstream => home.Stream;

    /// <summary>Ends the connection. Called on any thread.</summary>
    public required Action<IdleLimit> WasIdleTooLong { get; init; }

    private IdleClock Idle => field ??= new IdleClock(direct.Places.Time, TryExpire, WasIdleTooLong);

    /// <summary>Interrupts the read of the client's bytes, on any thread. Null when the client's stream would not survive that.</summary>
    public required Action? Interrupt { get; init; }

    /// <inheritdoc cref="RoundClient.Address"/>
    public required string? Address { get; init; }

    private DirectClient Client =>
        field ??= new DirectClient(direct, spans, SendPieceAsync, Interrupt) { Address = Address, HandsOverWhileSending = true };

    /// <summary>The client's bytes; true when it ended.</summary>
    public async Task<bool> ForwardAsync(CancellationToken cancel)
    {
        (life, Client.BlockIsDue) = (cancel, () => _ = HandOverOldAsync());
        using IdleClock clock = Idle;
        await using CancellationTokenRegistration ending = cancel.Register(() => Client.Stop(forGood: true));
        for (bool isGuest = false; ;)
        {
            // The relay ends this read by CancelPendingRead. A token would have to be registered for each round.
            ValueTask<ReadResult> reading = fromClient.ReadAsync(CancellationToken.None);
            ReadResult read = isGuest ? await SharedThread.LeaveDuring(reading) : await reading.ConfigureAwait(false);
            cancel.ThrowIfCancellationRequested();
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
                long taken = await running.ConfigureAwait(false);
                if (taken == 0 && (AwaitsRest(buffer) || (taken = await PassOnAsync(buffer, cancel).ConfigureAwait(false)) == 0))
                {
                    break;
                }

                buffer = buffer.Slice(taken);
            }

            fromClient.AdvanceTo(buffer.Start, read.Buffer.End);
            if (read.IsCompleted)
            {
                return true;
            }
        }
    }

    /// <summary>The home's bytes, until the client ends, or a session that no other can go on for.</summary>
    public async Task ReturnAsync(CancellationToken cancel)
    {
        byte[] buffer = new byte[16 * 1024];
        (bool hasTurn, long rounds) = (false, 0);
        while (await home.ReadAsync(buffer, cancel).ConfigureAwait(false) is var count && (count > 0 || (!hasTurn && await TryResumeAsync(cancel).ConfigureAwait(false))))
        {
            if (!hasTurn)
            {
                // A stream keeps the turn while its client does not read. A resting session speaks only of a cancel, or of its end.
                if (count > 0 && Client.IsStreaming)
                {
                    Client.Stop(forGood: false);
                }

                await turn.WaitAsync(cancel).ConfigureAwait(false);
            }

            (long before, SessionRest? rest) = (home.Messages.Rounds, home.Messages.LastRest);
            if (home.Messages.Sort(buffer.AsSpan(0, count)))
            {
                Client.Stop(forGood: false);
            }

            if (home.Messages.LastRest is { } next && !ReferenceEquals(next, rest) && !Client.InBlock)
            {
                Idle.Restart(new IdleLimit(next.Profile?.IdleLimitIn(block: null) ?? TimeSpan.Zero));
            }

            traced?.Answered(rounds += home.Messages.Rounds - before);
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
        Client.Dispose();
        stepping.Release();
        await Upstream.DisposeAsync().ConfigureAwait(false);
    }

    private bool AwaitsRest(in ReadOnlySequence<byte> buffer) =>
        home.Rest?.Profile is not null && direct.Places.IsSpread && Client.AwaitsRest(buffer);

    /// <summary>Gives the bytes of the round that it has answered; 0 when they are for the home.</summary>
    private async ValueTask<int> TryRunAsync(ReadOnlySequence<byte> buffer, CancellationToken cancel)
    {
        int length;
        byte[] answer;
        IdleLimit limit;
        TransactionStatus? status;
        await BeginStepAsync(cancel).ConfigureAwait(false);
        try
        {
            if (home.Rest?.Session is not { } session || !direct.Places.IsSpread
                || Client.Read(buffer, session, home.Find) is not { } round)
            {
                return 0;
            }

            if (await Client.RunAsync(round, session).ConfigureAwait(false) is not { } given)
            {
                // The attempt was no idle time, and the session has yet to get the round.
                Idle.Restart(Client.LimitOfBlock ?? default);
                return 0;
            }

            (length, answer, status) = (round.Messages.Length, given, round.IsOpen ? null : Client.Status);
            ForgetReplaced(home);
            Idle.Restart(limit = Client.LimitOfBlock ?? new IdleLimit(Client.Untold.ApplyTo(session).Profile.IdleLimitIn(block: null)));
        }
        finally
        {
            stepping.Release();
        }

        await turn.WaitAsync(cancel).ConfigureAwait(false);
        if (Client.IsStreaming && !home.Messages.MayEndWithError)
        {
            throw new IOException("the session has been terminated");
        }

        if (answer.Length > LargeRoom.SmallBytes)
        {
            // The pipe would keep a buffer of this size.
            await toClient.WriteAsync(answer, cancel).ConfigureAwait(false);
        }
        else
        {
            toClient.Write(answer);
        }

        toClient.Write<byte>(status is { } ready ? [(byte)'Z', 0, 0, 0, 5, (byte)ready] : []);
        await toClient.FlushAsync(cancel).ConfigureAwait(false);
        Client.NoteSent();

        // The client may have been slow to read.
        Idle.Restart(limit);
        turn.Release();
        return length;
    }

    /// <summary>The session gets a turn between two messages, so that the client hears when it has been terminated.</summary>
    private async ValueTask SendPieceAsync(AnswerPiece piece)
    {
        await (isInPiece ? Task.CompletedTask : turn.WaitAsync(life)).ConfigureAwait(false);
        isInPiece = true;
        if ((await toClient.WriteAsync(piece.Bytes, life).ConfigureAwait(false)).IsCompleted)
        {
            throw new IOException("the client has closed the connection");
        }

        if (piece.EndsMessage)
        {
            isInPiece = false;
            turn.Release();
        }
    }

    /// <summary>
    /// After true, the client's bytes are no longer taken. The time of a block runs on when it is handed over, until the client sends
    /// something.
    /// </summary>
    private bool TryExpire(IdleLimit limit)
    {
        if (!stepping.Wait(0))
        {
            return false;
        }

        bool isIdle = turn.CurrentCount > 0 && !Client.IsPrompted && (limit.InBlock || (home.Rest is not null && !Client.InBlock));
        hasExpired |= isIdle;
        stepping.Release();
        return isIdle;
    }

    /// <summary>Takes <see cref="stepping"/> for the client's bytes. After its time was up, this waits for the connection's end.</summary>
    private async ValueTask BeginStepAsync(CancellationToken cancel)
    {
        await stepping.WaitAsync(cancel).ConfigureAwait(false);
        if (hasExpired)
        {
            stepping.Release();
            await Task.Delay(Timeout.Infinite, cancel).ConfigureAwait(false);
        }
    }

    /// <summary>A session's unnamed statement is out of date once a direct round has replaced it.</summary>
    private void ForgetReplaced(HomeLine line)
    {
        if (Client.Untold.HasUnnamed)
        {
            line.Messages.Statements.Remove("");
        }
    }

    private async Task HandOverOldAsync()
    {
        await stepping.WaitAsync().ConfigureAwait(false);
        try
        {
            // Without a session the block stays where it is.
            if (Client.IsDue && resuming is null && !Client.TryExpireCopy())
            {
                await SendAsync(default, HomeReason.Idle, CancellationToken.None).ConfigureAwait(false);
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

    /// <summary>Returns the number of bytes that it has taken. With traces, the beginning of a message waits for its rest.</summary>
    private async ValueTask<long> PassOnAsync(ReadOnlySequence<byte> buffer, CancellationToken cancel)
    {
        await BeginStepAsync(cancel).ConfigureAwait(false);
        while (resuming is { } session)
        {
            // The client is not idle, although the last session was.
            Idle.Restart(default);
            stepping.Release();
            await session.WaitAsync(cancel).ConfigureAwait(false);
            await stepping.WaitAsync(cancel).ConfigureAwait(false);
        }

        try
        {
            HomeReason? reason = !direct.Places.IsSpread || buffer.FirstSpan is not [(byte)'Q' or (byte)'P' or (byte)'B', ..] ? null
                : home.Rest?.Profile is null ? HomeReason.Session
                : HomeReason.Command;
            if (Client.LeaveRound())
            {
                home.Messages.DropPrompt();
            }

            long taken = buffer.Length;
            ReadOnlySequence<byte> given = buffer;
            if (traced is not null)
            {
                var marked = new ArrayBufferWriter<byte>();
                taken = traced.Copy(buffer, marked);
                buffer = new ReadOnlySequence<byte>(marked.WrittenMemory);
            }

            if (taken > 0)
            {
                Idle.Restart(default);
            }

            if (taken > 0 && given.FirstSpan is [var type, _, _, _, _, .. var body])
            {
                Client.Untold.NoteNext(type, body);
            }

            foreach (ReadOnlyMemory<byte> piece in buffer)
            {
                await (piece.IsEmpty ? default : SendAsync(piece, reason, cancel)).ConfigureAwait(false);
            }

            return taken;
        }
        finally
        {
            stepping.Release();
        }
    }

    /// <summary>The first bytes that end a rest tell the session what it has missed.</summary>
    /// <param name="reason">As for <see cref="DirectClient.TakeNews"/>.</param>
    private ValueTask SendAsync(ReadOnlyMemory<byte> bytes, HomeReason? reason, CancellationToken cancel) =>
        home.PassOnAsync(bytes, home.Rest is null ? null : Client.TakeNews(reason), cancel);
}
