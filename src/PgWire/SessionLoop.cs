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
// 7. While the session is at rest, a round of one statement may be answered by the replicaset that has its rows (HomeClient).
using System.Runtime.CompilerServices;
using Microsoft.Extensions.Logging;
using Picodata.Core;
using Picodata.Sql;
using Picodata.Sql.Types;

namespace Picodata.PgWire;

/// <summary>Carries out the messages of a logged-in client, one after the other.</summary>
internal sealed class SessionLoop(PgConnection connection, ISqlSession session, FrameWriter writer, MessageReader reader, ILogger logger)
{
    /// <summary>Bytes of a message that may be handled on a thread that serves many connections.</summary>
    private const int BriefMessage = 16 * 1024;

    /// <summary>What is made of each byte of a long message while it is carried out, as measured with many short literals.</summary>
    private const int BytesOfText = 12, BytesOfParameter = 3;

    /// <summary>Bytes of notifications that are written before the client has to take them.</summary>
    private const int NotificationsAtATime = 64 * 1024;

    private static readonly short[] TextFormat = [];

    private readonly SessionOutput _output = new(connection, writer, reader);
    private readonly NameCache _names = new(session.Types);
    private bool _skipping;
    private bool _sessionKnows;

    /// <summary>Nothing but Parse and Describe has come since a ReadyForQuery outside of a transaction.</summary>
    private bool _isAtRest;

    /// <summary>Null where all statements run in the session.</summary>
    public HomeClient? Direct { get; init; }

    /// <summary>Not null: the client is another instance, which has asked for them.</summary>
    public SessionNotes? Notes { get; init; }

    private bool MayBeDirect => _isAtRest && reader.NextType is (byte)'Q' or (byte)'B' && Direct is { IsSpread: true };

    /// <summary>Until Terminate or the end of the stream. Fatal conditions are thrown.</summary>
    public async Task RunAsync()
    {
        bool wasWaiting = false;
        session.Enter();
        reader.Memory = writer.Memory = session.Memory;
        BeginRest();
        while (true)
        {
            if (MayBeDirect)
            {
                wasWaiting = await RunDirectRoundsAsync().ConfigureAwait(false);
            }

            if (!reader.SkipRemaining() || !reader.TryRead(out byte type, out ReadOnlyMemory<byte> body))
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

            _sessionKnows = false;
            await (_isAtRest && Direct is not null ? Direct.PrepareForAsync(type) : default).ConfigureAwait(false);
            _isAtRest &= HomeClient.RunsNothing(type) && session.Status == TransactionStatus.Idle;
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

                ValueTask handling = body.Length > LongMessage.Least ? HandleLongAsync(type, body) : HandleAsync(type, body);
                wasWaiting |= !handling.IsCompleted;
                await handling.ConfigureAwait(false);
            }
            catch (Exception error) when (error is not (FatalException or ClientLostException))
            {
                // An error of Parse or Describe fails a direct block too.
                _sessionKnows &= Direct is not { InBlock: true };
                await (Direct is { InBlock: true } ? Direct.TellAsync(HomeReason.Error) : default).ConfigureAwait(false);
                Report(error, type);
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

    [AsyncMethodBuilder(typeof(PoolingAsyncValueTaskMethodBuilder))]
    private async ValueTask WaitAsync()
    {
        if (writer.Pending > 0)
        {
            await _output.FlushAsync(default).ConfigureAwait(false);
        }

        bool clock = connection.StartIdleClock(session);
        ValueTask filling = Direct is { InBlock: true } ? WaitInBlockAsync(Direct)
            : session.NotificationsArrive is null ? connection.FillAsync()
            : ListenAsync();
        await filling.ConfigureAwait(false);
        if (clock)
        {
            connection.StopIdleClock();
        }
    }

    /// <summary>Waits for bytes of the client in a direct block. The session takes the block over if they do not come soon.</summary>
    private async ValueTask WaitInBlockAsync(HomeClient direct)
    {
        Task filling = connection.FillAsync().AsTask();
        bool clock = false;
        try
        {
            _isAtRest &= !await direct.HandOverBeforeAsync(filling).ConfigureAwait(false);
            clock = !_isAtRest && connection.StartIdleClock(session);
        }
        finally
        {
            await filling.ConfigureAwait(false);
        }

        if (clock)
        {
            connection.StopIdleClock();
        }
    }

    /// <summary>Waits for bytes of the client, and sends it notifications meanwhile. The read is never interrupted for them: not every stream survives that.</summary>
    private async ValueTask ListenAsync()
    {
        Task filling = connection.FillAsync().AsTask();
        try
        {
            while (await Task.WhenAny(filling, session.NotificationsArrive!).ConfigureAwait(false) != filling)
            {
                await NotifyAsync().ConfigureAwait(false);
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

    private ValueTask ReadyAsync()
    {
        _skipping = false;
        writer.ReadyForQuery(Direct is { InBlock: true } ? TransactionStatus.InTransaction : session.Status);
        BeginRest();
        return _output.FlushAsync(default);
    }

    /// <summary>Behind each ReadyForQuery.</summary>
    private void BeginRest()
    {
        _isAtRest = session.Status == TransactionStatus.Idle && reader.Remaining == 0;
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
        if (await Direct!.TryRunAsync(DirectRound.Read(reader.Unread, _names)).ConfigureAwait(false) is not var (round, answer))
        {
            return false;
        }

        if (round.Text is not null)
        {
            session.CloseStatement("");
        }

        reader.Skip(round.Length);
        writer.Bytes(answer);
        await (round.HasEnd ? ReadyAsync() : default).ConfigureAwait(false);
        connection.ThrowIfEnding();
        return true;
    }

    /// <summary>A text becomes a string, a tree and a plan: they are counted before they are made.</summary>
    private async ValueTask HandleLongAsync(byte type, ReadOnlyMemory<byte> body)
    {
        long more = (type == (byte)'B' ? BytesOfParameter : BytesOfText) * (long)body.Length;
        session.Memory.Take(more);
        try
        {
            await HandleAsync(type, body).ConfigureAwait(false);
        }
        finally
        {
            session.Memory.GiveBack(more);
        }
    }

    private ValueTask HandleAsync(byte type, ReadOnlyMemory<byte> body)
    {
        switch (type)
        {
            case (byte)'Q':
                return QueryAsync(body);
            case (byte)'P':
                return ParseAsync(body);
            case (byte)'B':
                return BindAsync(body);
            case (byte)'D':
                Describe(body.Span);
                return default;
            case (byte)'E':
                return ExecuteAsync(body);
            case (byte)'C':
                Close(body.Span);
                return default;
            case (byte)'S':
                return SyncAsync(body);
            case (byte)'H':
                new MessageParser(body.Span).End();
                return _output.FlushAsync(default);
            case (byte)'f' when session is TracedSession traced:
                traced.Hear(body.Span);
                return default;
            case (byte)'d' or (byte)'c' or (byte)'f':
                return default;
            case SessionNotes.Type when Notes?.Hear(body.Span) is { } heard:
                return heard;
            case (byte)'F':
                throw new DbException(SqlStates.FeatureNotSupported, "function call messages are not supported", hint: "use SELECT");
            default:
                throw FatalException.Protocol($"unexpected message type {type}");
        }
    }

    private ValueTask QueryAsync(ReadOnlyMemory<byte> body)
    {
        string sql = Single(body.Span);
        _sessionKnows = true;
        return session.SimpleQueryAsync(sql, _output, default);
    }

    private ValueTask SyncAsync(ReadOnlyMemory<byte> body)
    {
        new MessageParser(body.Span).End();
        _sessionKnows = true;
        return session.SyncAsync(_output, default);
    }

    private ValueTask ParseAsync(ReadOnlyMemory<byte> body)
    {
        var message = new MessageParser(body.Span);
        string name = _names.Get(message.CStringBytes());
        string sql = session.Types.Encoding.Decode(message.CStringBytes());
        uint[] oids = message.ParameterOids();
        message.End();
        ValueTask<IPreparedStatement> parsing = session.ParseAsync(name, sql, oids, default);
        if (!parsing.IsCompleted)
        {
            return Await(parsing, sql);
        }

        CompleteParse(parsing.Result, sql);
        return default;

        async ValueTask Await(ValueTask<IPreparedStatement> pending, string text) =>
            CompleteParse(await pending.ConfigureAwait(false), text);
    }

    private void CompleteParse(IPreparedStatement statement, string sql)
    {
        if (statement.Route is { } route)
        {
            writer.Notice(MetadataNotice.Of(sql, route));
        }

        writer.Empty((byte)'1');
    }

    private ValueTask BindAsync(ReadOnlyMemory<byte> body)
    {
        var message = new MessageParser(body.Span);
        string portalName = _names.Get(message.CStringBytes());
        string statementName = _names.Get(message.CStringBytes());
        IPreparedStatement statement = session.GetStatement(statementName);
        (Datum[] parameters, short[] formats) = BindMessage.Read(ref message, statement, session.Types);
        if (formats.Length > 1 && formats.Length != (statement.Columns?.Count ?? 0))
        {
            throw new DbException(SqlStates.ProtocolViolation, $"bind message has {formats.Length} result formats but query has {statement.Columns?.Count ?? 0} columns");
        }

        ValueTask<IPortal> binding = session.BindAsync(portalName, statementName, parameters, formats, default);
        if (!binding.IsCompleted)
        {
            return Await(binding);
        }

        _ = binding.Result;
        writer.Empty((byte)'2');
        return default;

        async ValueTask Await(ValueTask<IPortal> pending)
        {
            await pending.ConfigureAwait(false);
            writer.Empty((byte)'2');
        }
    }

    private void Describe(ReadOnlySpan<byte> body)
    {
        (byte kind, string name) = KindAndName(body);
        if (kind == (byte)'S')
        {
            IPreparedStatement statement = session.GetStatement(name);
            IReadOnlyList<ResultColumn>? columns = statement.Columns;
            writer.ParameterDescription(statement.ParameterTypes);
            writer.RowDescription(columns, TextFormat);
        }
        else
        {
            IPortal portal = session.GetPortal(name);
            writer.RowDescription(portal.Columns, portal.ResultFormats);
        }
    }

    private ValueTask ExecuteAsync(ReadOnlyMemory<byte> body)
    {
        var message = new MessageParser(body.Span);
        IPortal portal = session.GetPortal(_names.Get(message.CStringBytes()));
        int maxRows = message.Int32();
        message.End();
        _output.BeginPortal(portal.Columns, portal.ResultFormats);
        return session.ExecuteAsync(portal, maxRows, _output, default);
    }

    private void Close(ReadOnlySpan<byte> body)
    {
        (byte kind, string name) = KindAndName(body);
        if (kind == (byte)'S')
        {
            session.CloseStatement(name);
        }
        else
        {
            session.ClosePortal(name);
        }

        writer.Empty((byte)'3');
    }

    private (byte Kind, string Name) KindAndName(ReadOnlySpan<byte> body)
    {
        var message = new MessageParser(body);
        byte kind = message.Byte();
        string name = _names.Get(message.CStringBytes());
        message.End();
        return kind is (byte)'S' or (byte)'P'
            ? (kind, name)
            : throw new DbException(SqlStates.ProtocolViolation, $"invalid message subtype {kind}");
    }

    private string Single(ReadOnlySpan<byte> body)
    {
        var message = new MessageParser(body);
        string text = session.Types.Encoding.Decode(message.CStringBytes());
        message.End();
        return text;
    }

    /// <summary>Tells the client, and the session when the error did not come from it.</summary>
    private void Report(Exception error, byte type)
    {
        connection.ThrowIfEnding();
        writer.Abandon();
        _output.EndCopyIn();
        DbException told = Told(error);
        if (!_sessionKnows)
        {
            session.Fail();
        }

        writer.Error(told, "ERROR");
        _isAtRest = false;
        _skipping = type is not ((byte)'Q' or (byte)'F' or (byte)'S');
    }

    private DbException Told(Exception error)
    {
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
