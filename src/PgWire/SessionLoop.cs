// The session after login.
//
//   state        meaning                                       leaves on
//   Ready        messages are carried out                      an error in an extended message -> Skipping
//   Skipping     everything but S and X is thrown away         S -> Ready
//   (COPY IN     within a Query or Execute: SessionOutput)
//
//   Q  RowDescription, DataRow..., CommandComplete per statement, or ErrorResponse; then ReadyForQuery
//   P B D E C    their answers; an error skips to Sync
//   H            flushes          S  ends the implicit transaction, ReadyForQuery
//   d c f        left over from a COPY that failed: ignored (f: see TracedRelay)      F  refused, ReadyForQuery      X  close
//   y            from the instance that passes the bytes on (RelayNotes); no answer
//
// Invariants
// 1. Exactly one ReadyForQuery for each Query, FunctionCall and Sync; none for others; it tells the session's status.
// 2. At most one ErrorResponse from an error to the next Sync.
// 3. Output is flushed at ReadyForQuery, at Flush, and before waiting for input.
// 4. Whoever completed a wait for durability serves others too: the next message, if it is not a Sync, is handled on a thread of its
//    own (PoolThread).
// 5. A malformed but framed message is an error as any other (the session is told by Fail); a broken frame is fatal.
// 6. Notifications go out between transactions only: in front of ReadyForQuery, and while the client is waited for.
// 7. While the session is at rest, a round may be answered by the replicaset that has its rows (HomeClient).
using System.Runtime.CompilerServices;
using Microsoft.Extensions.Logging;
using Picodata.Core;
using Picodata.Sql;

namespace Picodata.PgWire;

/// <summary>Carries out the messages of a logged-in client, one after the other.</summary>
internal sealed class SessionLoop(PgConnection connection, ISqlSession session, FrameWriter writer, MessageReader reader, ILogger logger)
{
    /// <summary>Bytes of a message that may be handled on a thread that serves many connections.</summary>
    public const int BriefMessage = 16 * 1024;

    /// <summary>Bytes of notifications that are written before the client has to take them.</summary>
    private const int NotificationsAtATime = 64 * 1024;

    private readonly SessionOutput _output = new(connection, writer, reader);
    private bool _skipping;

    /// <summary>Nothing but Parse, Describe and Flush has come since a ReadyForQuery outside of a transaction.</summary>
    private bool _isAtRest;

    /// <summary>The session has got no message since the last ReadyForQuery, or since a Flush that has left it at rest.</summary>
    private bool _isBetweenRounds;

    /// <summary>Null where all statements run in the session.</summary>
    public HomeClient? Direct { get; init; }

    /// <summary>Not null: the client is another instance, which has asked for them.</summary>
    public SessionNotes? Notes { get; init; }

    private SessionMessages Messages => field ??= new SessionMessages(session, writer, _output, new NameCache());

    /// <summary>Not null while the client's instance may be running a round for it.</summary>
    private SessionNotes? RestingNotes => _isAtRest ? Notes : null;

    private bool MustHold => RestingNotes is not null && reader.NextType is not (0 or (byte)'X') && connection.MustHold;

    private bool MayBeDirect =>
        _isAtRest && _isBetweenRounds && Direct is not null && DirectRound.MayHold(reader.NextType) && Direct.IsSpread;

    /// <summary>Until Terminate or the end of the stream. Fatal conditions are thrown.</summary>
    public async Task RunAsync()
    {
        bool wasWaiting = false;
        session.Enter();
        await EndLoginAsync().ConfigureAwait(false);
        while (true)
        {
            await (MustHold ? connection.HoldAsync() : Task.CompletedTask).ConfigureAwait(false);
            if (MayBeDirect)
            {
                wasWaiting = await RunDirectRoundsAsync().ConfigureAwait(false);
            }

            if ((MayBeDirect && Direct!.Client.AwaitsRest(reader.Unread))
                || !reader.SkipRemaining() || !reader.TryRead(out byte type, out ReadOnlyMemory<byte> body))
            {
                await SharedThread.LeaveIf(wasWaiting, WaitAsync());
                wasWaiting = false;
                continue;
            }

            if (type == (byte)'X')
            {
                return;
            }

            if (_skipping && type != (byte)'S')
            {
                continue;
            }

            Messages.SessionKnows = _isBetweenRounds = false;
            _output.HasPrompted = Direct?.Client.LeaveRound() == true;
            _isAtRest = _isAtRest && Direct is not null && await Direct.PrepareForAsync(type, body).ConfigureAwait(false);
            wasWaiting &= type == (byte)'S'; // a Sync stays on the thread on which its Execute ended (4)
            try
            {
                if (body.Length > BriefMessage)
                {
                    await PoolThread.Reach;
                }

                if (reader.Refusal is { } refusal)
                {
                    throw refusal;
                }

                ValueTask handling = HandleAsync(type, body);
                wasWaiting |= !handling.IsCompleted;
                await handling.ConfigureAwait(false);
            }
            catch (Exception error) when (error is not (FatalException or ClientLostException))
            {
                // The client knows nothing of a note, and would go on without the block that it has brought.
                await (type == SessionNotes.Type ? throw new FatalException(Told(error)) : ReportAsync(error, type)).ConfigureAwait(false);
            }

            if (type is (byte)'Q' or (byte)'S' or (byte)'F')
            {
                await (session.NotificationsArrive is { IsCompleted: true } ? NotifyAsync() : default).ConfigureAwait(false);
                await ReadyAsync().ConfigureAwait(false);
            }

            if (wasWaiting && (type is (byte)'Q' or (byte)'E' or (byte)'S') && reader.NextType is not (0 or (byte)'S'))
            {
                await PoolThread.Anew;
                wasWaiting = false;
            }
        }
    }

    private IdleLimit IdleLimit => Direct?.Client.LimitOfBlock ?? new(session.IdleTimeLimit, session.Status != TransactionStatus.Idle);

    /// <summary>Most waits have nothing to flush and no time limit, and so need no async frame of their own.</summary>
    private ValueTask WaitAsync() => writer.Pending == 0 && !IdleLimit.Exists ? FillAsync() : FlushAndWaitAsync();

    private ValueTask FillAsync()
    {
        writer.Trim();
        return Direct is { Client.InBlock: true } ? WaitInBlockAsync(Direct)
            : session.NotificationsArrive is null && RestingNotes is null ? connection.FillAsync()
            : ListenAsync();
    }

    [AsyncMethodBuilder(typeof(PoolingAsyncValueTaskMethodBuilder))]
    private async ValueTask FlushAndWaitAsync()
    {
        if (writer.Pending > 0)
        {
            await _output.FlushAsync(default).ConfigureAwait(false);
        }

        bool clock = Direct is not { Client.IsPrompted: true } && connection.StartIdleClock(IdleLimit, RestingNotes is { HasProfile: true });
        await FillAsync().ConfigureAwait(false);
        if (clock)
        {
            connection.StopIdleClock();
        }
    }

    /// <summary>Waits for bytes of the client in a direct block. The session takes the block over when that is due.</summary>
    [AsyncMethodBuilder(typeof(PoolingAsyncValueTaskMethodBuilder))]
    private async ValueTask WaitInBlockAsync(HomeClient direct)
    {
        WakeableWait wait = direct.Wait;
        wait.Begin(connection.FillAsync());
        try
        {
            do
            {
                await wait.NextAsync().ConfigureAwait(false);
                if (wait.TakeWake() && direct.Client.IsDue && !direct.Client.TryExpireCopy())
                {
                    await direct.TellAsync(HomeReason.Idle).ConfigureAwait(false);
                    _isAtRest = false;
                }
            }
            while (!wait.HasEnded);
        }
        finally
        {
            // After a failure the reader must be done before it is disposed of.
            while (!wait.HasEnded)
            {
                wait.TakeWake();
                await wait.NextAsync().ConfigureAwait(false);
            }
        }

        wait.End();
    }

    /// <summary>
    /// Waits for bytes of the client, and sends notifications and notes of cancels meanwhile. The read is never interrupted for them: not
    /// every stream survives that.
    /// </summary>
    private async ValueTask ListenAsync()
    {
        Task filling = connection.FillAsync().AsTask();
        try
        {
            while (await Task.WhenAny(filling, session.NotificationsArrive ?? filling, RestingNotes?.Cancelled ?? filling)
                .ConfigureAwait(false) != filling)
            {
                // Ending a session also cancels it. After a note of that, a stream would end with ReadyForQuery.
                connection.ThrowIfEnding();
                RestingNotes?.WriteCancel(writer);
                await NotifyAsync().ConfigureAwait(false);
                writer.Trim();
            }
        }
        finally
        {
            if (!filling.IsCompleted)
            {
                // the client is lost, and the reader must be done before it is disposed of
                connection.Interrupt();
                await filling.ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
            }
        }

        await filling.ConfigureAwait(false);
    }

    private async ValueTask NotifyAsync()
    {
        await PoolThread.Reach;
        foreach (Notification notification in session.TakeNotifications())
        {
            writer.Notification(notification);
            if (writer.Pending > NotificationsAtATime)
            {
                await _output.FlushAsync(default).ConfigureAwait(false);
                connection.ThrowIfEnding();
            }
        }

        await _output.FlushAsync(default).ConfigureAwait(false);
    }

    /// <summary>The first note leaves with the greeting. A first statement could otherwise overtake it, and not be direct.</summary>
    private async ValueTask EndLoginAsync()
    {
        reader.Memory = writer.Memory = session.Memory;
        BeginRest();
        await writer.FlushAsync().ConfigureAwait(false);
    }

    private ValueTask ReadyAsync()
    {
        _skipping = false;
        writer.ReadyForQuery(Direct is { Client.InBlock: true } ? Direct.Client.Status : session.Status);
        BeginRest();
        return _output.FlushAsync(default);
    }

    /// <summary>Behind each ReadyForQuery.</summary>
    private void BeginRest()
    {
        _isAtRest = session.Status == TransactionStatus.Idle && reader.Remaining == 0;
        _isBetweenRounds = true;
        if (_isAtRest)
        {
            Notes?.Write(writer, reader.Consumed);
        }
    }

    /// <summary>Answers rounds as long as they are direct ones. True when it ends on a thread that serves others too: nothing more has come then.</summary>
    private async ValueTask<bool> RunDirectRoundsAsync()
    {
        while (true)
        {
            ValueTask<bool> running = TryDirectAsync();
            bool isGuest = !running.IsCompleted, isAnswered = await running.ConfigureAwait(false);
            if (reader.NextType == 0)
            {
                return isGuest;
            }

            if (isGuest)
            {
                await PoolThread.Anew;
            }

            if (!isAnswered || !MayBeDirect)
            {
                return false;
            }
        }
    }

    /// <summary>False when the next messages are still to be carried out.</summary>
    private async ValueTask<bool> TryDirectAsync()
    {
        if (await Direct!.TryRunAsync(reader.Unread).ConfigureAwait(false) is not var (round, answer))
        {
            return false;
        }

        if (Direct.Client.IsStreaming)
        {
            // The end of the connection may have cancelled the query. It has committed nothing.
            connection.ThrowIfEnding();
        }

        reader.Skip(round.Messages.Length);
        ReadOnlyMemory<byte> rest = answer;
        for (; rest.Length > LargeRoom.SmallBytes; rest = rest[LargeRoom.SmallBytes..])
        {
            // The round has taken effect, so its answer must not fail for lack of the session's memory.
            writer.Bytes(rest.Span[..LargeRoom.SmallBytes]);
            await _output.FlushAsync(default).ConfigureAwait(false);
        }

        writer.Bytes(rest.Span);
        await (round.IsOpen ? _output.FlushAsync(default) : ReadyAsync()).ConfigureAwait(false);
        Direct.Client.NoteSent();
        connection.ThrowIfEnding();
        return true;
    }

    private ValueTask HandleAsync(byte type, ReadOnlyMemory<byte> body)
    {
        switch (type)
        {
            case (byte)'H':
                new MessageParser(body.Span).End();
                return _isAtRest && Direct is { IsSpread: true } && session.Handover!.Profile is not null
                    ? EndDescriptionAsync()
                    : _output.FlushAsync(default);
            case (byte)'f' when session is TracedSession traced:
                traced.Hear(body.Span);
                return default;
            case (byte)'d' or (byte)'c' or (byte)'f':
                return default;
            case SessionNotes.Type when Notes?.Hear(body.Span) is { } heard:
                return heard;
            default:
                return Messages.HandleAsync(type, body);
        }
    }

    /// <summary>Answers a Flush after Parse and Describe. The round's Sync may be direct, so the session gets one of its own now.</summary>
    private async ValueTask EndDescriptionAsync()
    {
        await session.SyncAsync(_output, default).ConfigureAwait(false);
        _isBetweenRounds = true;
        await _output.FlushAsync(default).ConfigureAwait(false);
    }

    /// <summary>After an error of the extended protocol, the messages up to Sync are skipped.</summary>
    private async ValueTask ReportAsync(Exception error, byte type)
    {
        // An error of Parse or Describe fails a direct block too.
        Messages.SessionKnows &= Direct is not { Client.InBlock: true };
        await (Direct is { Client.InBlock: true } ? Direct.TellAsync(HomeReason.Error) : default).ConfigureAwait(false);
        connection.ThrowIfEnding();
        _output.EndCopyIn();
        Messages.Report(Told(error));
        _isAtRest = false;
        _skipping = type is not ((byte)'Q' or (byte)'F' or (byte)'S');
    }

    private DbException Told(Exception error)
    {
        if (error is OutOfMemoryException or { InnerException: OutOfMemoryException })
        {
            logger.LogWarning("session {ProcessId} gets 53200: an allocation has failed at the limit of the heap", session.ProcessId);
        }

        switch (error)
        {
            case DbException known:
                return known;
            case OperationCanceledException:
                return new DbException(SqlStates.QueryCanceled, "canceling statement due to user request");
            case var _ when ResourceErrors.From(error) is { } exhausted:
                return exhausted;
            default:
                logger.LogError(error, "internal error in session {ProcessId}", session.ProcessId);
                return new DbException(SqlStates.InternalError, "internal error", hint: "see the server log for details");
        }
    }
}
