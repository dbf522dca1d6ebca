using Picodata.Core;
using Picodata.Sql;
using Picodata.Sql.Types;

namespace Picodata.PgWire;

/// <summary>
/// Turns the messages of the simple and the extended protocol into calls of a session, and writes their answers. A client's own session
/// and a rented one get their messages by this same class. The caller catches errors, and writes ReadyForQuery.
/// </summary>
internal sealed class SessionMessages(ISqlSession session, FrameWriter writer, FrameOutput output, NameCache names)
{
    /// <summary>As <see cref="ISqlSession.BytesOfText"/>, for a Bind message.</summary>
    private const int BytesOfParameter = 3;

    /// <summary>Set when a Query or Sync reaches the session, which has then handled any error. The caller resets it.</summary>
    public bool SessionKnows { get; set; }

    public ValueTask HandleAsync(byte type, ReadOnlyMemory<byte> body) =>
        body.Length > LongMessage.Least ? RunLongAsync(type, body) : RunAsync(type, body);

    /// <summary>Tells the client of an error, and the session unless the error has come from it.</summary>
    public void Report(DbException error)
    {
        writer.Abandon();
        if (!SessionKnows)
        {
            session.Fail();
        }

        writer.Error(error, "ERROR");
    }

    /// <summary>A text becomes a string, a tree and a plan. They are counted before they are made.</summary>
    private async ValueTask RunLongAsync(byte type, ReadOnlyMemory<byte> body)
    {
        long more = (type == (byte)'B' ? BytesOfParameter : ISqlSession.BytesOfText) * (long)body.Length;
        session.Memory.Take(more);
        try
        {
            await RunAsync(type, body).ConfigureAwait(false);
        }
        finally
        {
            session.Memory.GiveBack(more);
        }
    }

    private ValueTask RunAsync(byte type, ReadOnlyMemory<byte> body)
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
            case (byte)'F':
                return CallAsync(body);
            default:
                throw FatalException.Protocol($"unexpected message type {type}");
        }
    }

    private ValueTask QueryAsync(ReadOnlyMemory<byte> body)
    {
        string sql = Single(body.Span);
        SessionKnows = true;
        return session.SimpleQueryAsync(sql, output, default);
    }

    private ValueTask SyncAsync(ReadOnlyMemory<byte> body)
    {
        new MessageParser(body.Span).End();
        SessionKnows = true;
        return session.SyncAsync(output, default);
    }

    private async ValueTask CallAsync(ReadOnlyMemory<byte> body)
    {
        var call = new FunctionCallMessage(session, writer, output);
        await call.RunAsync(body).ConfigureAwait(false);
        await SyncAsync(default).ConfigureAwait(false);
        call.Answer();
    }

    private ValueTask ParseAsync(ReadOnlyMemory<byte> body)
    {
        var message = new MessageParser(body.Span);
        string name = names.Get(message.CStringBytes(), session.Types.Encoding);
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
        string portalName = names.Get(message.CStringBytes(), session.Types.Encoding);
        string statementName = names.Get(message.CStringBytes(), session.Types.Encoding);
        IPreparedStatement statement = session.GetStatement(statementName);
        (Datum[] parameters, short[] formats) = BindMessage.Read(ref message, statement, session.Types);
        if (formats.Length > 1 && formats.Length != (statement.Columns?.Count ?? 0))
        {
            throw new DbException(
                SqlStates.ProtocolViolation,
                $"bind message has {formats.Length} result formats but query has {statement.Columns?.Count ?? 0} columns");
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
            writer.RowDescription(columns, []);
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
        IPortal portal = session.GetPortal(names.Get(message.CStringBytes(), session.Types.Encoding));
        int maxRows = message.Int32();
        message.End();
        output.BeginPortal(portal.Columns, portal.ResultFormats);
        return session.ExecuteAsync(portal, maxRows, output, default);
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
        string name = names.Get(message.CStringBytes(), session.Types.Encoding);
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
}
