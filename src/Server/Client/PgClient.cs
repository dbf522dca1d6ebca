using System.Buffers.Binary;
using System.Net.Sockets;
using System.Text;

namespace Picodata.Server;

/// <summary>An error that the server reported.</summary>
internal sealed class PgServerException(string sqlState, string message, string? detail, string? hint)
    : Exception($"{message}{(detail is null ? "" : $"\nDETAIL: {detail}")}{(hint is null ? "" : $"\nHINT: {hint}")}")
{
    public string SqlState { get; } = sqlState;

    /// <summary>The same error, to be passed on to a client.</summary>
    public Core.DbException AsError() => new(SqlState, message, detail, hint);
}

/// <summary>What one statement of a query gave.</summary>
/// <param name="Columns">Names and type oids; null for a statement without rows.</param>
/// <param name="Rows">Text values, null for NULL.</param>
/// <param name="Tag">Command tag, such as <c>INSERT 0 1</c>.</param>
internal sealed record PgResult(IReadOnlyList<(string Name, uint TypeOid)>? Columns, IReadOnlyList<string?[]> Rows, string Tag);

/// <summary>
/// The client side of the PostgreSQL protocol as far as commands need it: simple queries and COPY, where nobody asks for a password. Not thread-safe.
/// </summary>
internal sealed class PgClient : IDisposable
{
    /// <summary>A name that always leads to the database that a cluster began with.</summary>
    public const string FirstDatabase = "postgres";

    private readonly Stream stream;
    private byte[] buffer = new byte[64 << 10];
    private int start, end;
    private bool isCopying;

    /// <summary>The error of the present exchange: a FATAL one is followed by the end of the connection.</summary>
    private PgServerException? error;

    private PgClient(Stream stream)
    {
        this.stream = stream;
    }

    /// <summary>Notices that came with the last query.</summary>
    public List<string> Notices { get; } = [];

    /// <summary>The text as an SQL string constant.</summary>
    public static string Literal(string text) => $"'{text.Replace("'", "''", StringComparison.Ordinal)}'";

    /// <summary>Begins a session. Throws <see cref="SocketException"/> when nobody answers, with what to do.</summary>
    /// <param name="socketPath">An instance's admin socket.</param>
    public static async Task<PgClient> ConnectAsync(string socketPath, CancellationToken cancel)
    {
        var socket = new Socket(AddressFamily.Unix, SocketType.Stream, ProtocolType.Unspecified);
        try
        {
            using var way = new SocketPath(socketPath);
            await socket.ConnectAsync(new UnixDomainSocketEndPoint(way.Text), cancel);
        }
        catch (SocketException refused)
        {
            socket.Dispose();
            throw new SocketException((int)refused.SocketErrorCode, Describe(refused, socketPath));
        }
        catch
        {
            socket.Dispose();
            throw;
        }

        return await BeginAsync(new NetworkStream(socket, ownsSocket: true), cancel);
    }

    /// <summary>Begins a session over a stream, which it owns. When the server refuses it, the <see cref="IOException"/> has the server's error inside.</summary>
    public static async Task<PgClient> BeginAsync(Stream stream, CancellationToken cancel, string database = "admin", string user = "admin", string application = "picodata admin")
    {
        var client = new PgClient(stream);
        try
        {
            await client.StartAsync(database, user, application, cancel);
        }
        catch
        {
            client.Dispose();
            throw;
        }

        return client;
    }

    /// <summary>Runs a query string; throws <see cref="PgServerException"/> at its first error, <see cref="IOException"/> when the server is gone.</summary>
    public async Task<IReadOnlyList<PgResult>> QueryAsync(string sql, CancellationToken cancel)
    {
        await AskAsync(sql, cancel);
        return await ReadResultsAsync(cancel);
    }

    /// <summary>Begins <c>COPY ... TO STDOUT</c> or <c>COPY ... FROM STDIN</c>: until its end only the methods for that are called.</summary>
    public async Task BeginCopyAsync(string sql, CancellationToken cancel)
    {
        await AskAsync(sql, cancel);
        await ReadResultsAsync(cancel);
        isCopying = true;
    }

    /// <summary>The next row of COPY TO, valid until the next call; empty behind the last one, when the statement is over.</summary>
    public async ValueTask<ReadOnlyMemory<byte>> ReadCopyAsync(CancellationToken cancel)
    {
        if (!isCopying)
        {
            return default;
        }

        (char type, ReadOnlyMemory<byte> message) = await ReadMessageAsync(cancel);
        if (type == 'd')
        {
            return message;
        }

        isCopying = false;
        PgServerException? failure = type == 'E' ? ReadError(message.Span) : null;
        await ReadResultsAsync(cancel);
        return failure is null ? default : throw failure;
    }

    /// <summary>Sends data of COPY FROM, cut anywhere.</summary>
    public async Task WriteCopyAsync(ReadOnlyMemory<byte> data, CancellationToken cancel)
    {
        await stream.WriteAsync(Head('d', data.Length), cancel);
        await stream.WriteAsync(data, cancel);
    }

    /// <summary>Ends COPY FROM: its rows are committed, or this throws.</summary>
    public async Task EndCopyAsync(CancellationToken cancel)
    {
        isCopying = false;
        await stream.WriteAsync(Head('c', 0), cancel);
        await ReadResultsAsync(cancel);
    }

    /// <summary>Runs a statement that reads COPY data, sends it these, and returns its results.</summary>
    public async Task<IReadOnlyList<PgResult>> SendAsync(string sql, ReadOnlyMemory<byte> data, CancellationToken cancel)
    {
        await QueryAsync(sql, cancel);
        await WriteCopyAsync(data, cancel);
        await stream.WriteAsync(Head('c', 0), cancel);
        return await ReadResultsAsync(cancel);
    }

    /// <summary>The first value of the first row of a query.</summary>
    public async Task<string?> ScalarAsync(string sql, CancellationToken cancel) =>
        (await QueryAsync(sql, cancel))[^1].Rows[0][0];

    public void Dispose() => stream.Dispose();

    private static string Describe(SocketException refused, string socketPath) => $"can't connect to the admin socket '{socketPath}': " + refused.SocketErrorCode switch
    {
        SocketError.AccessDenied => "it belongs to another user; run the command as the user that runs the instance",
        _ when Directory.Exists(socketPath) => $"that is a directory; specify the socket in it: {Path.Combine(socketPath, "admin.sock")}",
        _ when !File.Exists(socketPath) => "it does not exist; specify the admin.sock of an instance that runs on this machine",
        SocketError.ConnectionRefused => "no process is listening on it; start the instance",
        _ => refused.Message,
    };

    private async Task AskAsync(string sql, CancellationToken cancel)
    {
        Notices.Clear();
        byte[] text = Encoding.UTF8.GetBytes(sql);
        await stream.WriteAsync((byte[])[.. Head('Q', text.Length + 1), .. text, 0], cancel);
    }

    private static byte[] Head(char type, int length)
    {
        byte[] head = new byte[5];
        head[0] = (byte)type;
        BinaryPrimitives.WriteInt32BigEndian(head.AsSpan(1), length + 4);
        return head;
    }

    private async Task StartAsync(string database, string user, string application, CancellationToken cancel)
    {
        byte[] parameters = Encoding.UTF8.GetBytes($"user\0{user}\0database\0{database}\0application_name\0{application}\0\0");
        byte[] startup = new byte[8 + parameters.Length];
        BinaryPrimitives.WriteInt32BigEndian(startup, startup.Length);
        BinaryPrimitives.WriteInt32BigEndian(startup.AsSpan(4), 196608);
        parameters.CopyTo(startup, 8);
        await stream.WriteAsync(startup, cancel);
        await ReadResultsAsync(cancel);
    }

    /// <summary>Reads until the server waits for a query, or COPY begins.</summary>
    private async Task<IReadOnlyList<PgResult>> ReadResultsAsync(CancellationToken cancel)
    {
        var results = new List<PgResult>();
        IReadOnlyList<(string, uint)>? columns = null;
        var rows = new List<string?[]>();
        error = null;
        while (true)
        {
            (char type, ReadOnlyMemory<byte> message) = await ReadMessageAsync(cancel);
            switch (type)
            {
                case 'R' when BinaryPrimitives.ReadInt32BigEndian(message.Span) != 0:
                    throw new IOException("the socket asks for a password: it is not an admin socket");
                case 'T':
                    columns = ReadColumns(message.Span);
                    break;
                case 'D':
                    rows.Add(ReadRow(message.Span));
                    break;
                case 'C':
                    results.Add(new PgResult(columns, rows, ReadText(message.Span, 0).Text));
                    columns = null;
                    rows = [];
                    break;
                case 'N':
                    Notices.Add(ReadError(message.Span).Message);
                    break;
                case 'E':
                    error = ReadError(message.Span);
                    break;
                case 'Z' when error is not null:
                    throw error;
                case 'Z' or 'G' or 'H':
                    return results;
            }
        }
    }

    /// <summary>The body is valid until the next call.</summary>
    private async ValueTask<(char Type, ReadOnlyMemory<byte> Body)> ReadMessageAsync(CancellationToken cancel)
    {
        await FillAsync(5, cancel);
        char type = (char)buffer[start];
        int length = BinaryPrimitives.ReadInt32BigEndian(buffer.AsSpan(start + 1)) - 4;
        start += 5;
        await FillAsync(length, cancel);
        start += length;
        return (type, buffer.AsMemory(start - length, length));
    }

    /// <summary>Until so many bytes are in the buffer.</summary>
    private async ValueTask FillAsync(int count, CancellationToken cancel)
    {
        if (end - start >= count)
        {
            return;
        }

        byte[] from = buffer;
        buffer = count > buffer.Length ? new byte[Math.Max(count, buffer.Length * 2)] : buffer;
        from.AsSpan(start..end).CopyTo(buffer);
        (start, end) = (0, end - start);
        while (end < count)
        {
            int read = await stream.ReadAsync(buffer.AsMemory(end), cancel);
            end += read > 0 ? read : throw new IOException("the instance closed the connection", error);
        }
    }

    private static List<(string, uint)> ReadColumns(ReadOnlySpan<byte> message)
    {
        int count = BinaryPrimitives.ReadUInt16BigEndian(message);
        var columns = new List<(string, uint)>(count);
        int at = 2;
        for (int i = 0; i < count; i++)
        {
            (string name, at) = ReadText(message, at);
            columns.Add((name, BinaryPrimitives.ReadUInt32BigEndian(message[(at + 6)..])));
            at += 18;
        }

        return columns;
    }

    private static string?[] ReadRow(ReadOnlySpan<byte> message)
    {
        var row = new string?[BinaryPrimitives.ReadUInt16BigEndian(message)];
        int at = 2;
        for (int i = 0; i < row.Length; i++)
        {
            int length = BinaryPrimitives.ReadInt32BigEndian(message[at..]);
            at += 4;
            if (length >= 0)
            {
                row[i] = Encoding.UTF8.GetString(message.Slice(at, length));
                at += length;
            }
        }

        return row;
    }

    private static PgServerException ReadError(ReadOnlySpan<byte> message)
    {
        string state = "XX000", text = "";
        string? detail = null, hint = null;
        for (int at = 0; message[at] != 0;)
        {
            char field = (char)message[at];
            (string value, at) = ReadText(message, at + 1);
            switch (field)
            {
                case 'C': state = value; break;
                case 'M': text = value; break;
                case 'D': detail = value; break;
                case 'H': hint = value; break;
            }
        }

        return new PgServerException(state, text, detail, hint);
    }

    private static (string Text, int Next) ReadText(ReadOnlySpan<byte> message, int at)
    {
        int length = message[at..].IndexOf((byte)0);
        return (Encoding.UTF8.GetString(message.Slice(at, length)), at + length + 1);
    }
}
