using System.Buffers.Binary;
using System.Net.Sockets;
using System.Security.Cryptography;
using System.Text;

namespace Picodata.EndToEnd;

/// <summary>A client that can do what no library does: send half of a message, read nothing, go without a word. Its user's password is stored with md5.</summary>
internal sealed class RawClient : IDisposable
{
    private readonly TcpClient socket = new() { NoDelay = true };

    private RawClient()
    {
    }

    private NetworkStream Stream => socket.GetStream();

    /// <summary>Connected, and silent.</summary>
    public static async Task<RawClient> ConnectAsync(InstanceProcess instance, CancellationToken cancel)
    {
        var client = new RawClient();
        try
        {
            await client.socket.ConnectAsync(instance.Host, instance.PgPort, cancel);
            return client;
        }
        catch
        {
            client.Dispose();
            throw;
        }
    }

    /// <summary>Proves to be the user, and reads up to the first ReadyForQuery.</summary>
    public async Task LogInAsync(string user, string password, CancellationToken cancel)
    {
        byte[] words = Encoding.UTF8.GetBytes($"\0\u0003\0\0user\0{user}\0database\0postgres\0\0");
        await SendAsync(null, words, cancel);
        (char type, byte[] asked) = await ReadAsync(cancel);
        if (type != 'R' || asked[3] != 5)
        {
            throw new IOException($"no md5 is asked for, but {type}: {Encoding.UTF8.GetString(asked)}");
        }

        await SendAsync(Md5Answer(user, password, asked[4..]), cancel);
        while (await ReadAsync(cancel) is var (next, body) && next != 'Z')
        {
            if (next == 'E')
            {
                throw new IOException(Encoding.UTF8.GetString(body));
            }
        }
    }

    /// <summary>The whole message that answers a request for an md5 password.</summary>
    public static byte[] Md5Answer(string user, string password, byte[] salt)
    {
        string hash = Convert.ToHexStringLower(MD5.HashData(Encoding.UTF8.GetBytes(password + user)));
        byte[] answer = Encoding.UTF8.GetBytes($"md5{Convert.ToHexStringLower(MD5.HashData([.. Encoding.UTF8.GetBytes(hash), .. salt]))}\0");
        return [(byte)'p', 0, 0, 0, (byte)(answer.Length + 4), .. answer];
    }

    public Task QueryAsync(string sql, CancellationToken cancel) => SendAsync('Q', Encoding.UTF8.GetBytes(sql + "\0"), cancel);

    /// <summary>Announces a message of a length, and sends so many bytes of it.</summary>
    public async Task SendPartAsync(int length, int sent, CancellationToken cancel)
    {
        await SendHeadAsync('Q', length, cancel);
        byte[] piece = new byte[64 * 1024];
        piece.AsSpan().Fill((byte)' ');
        for (int done = 0; done < sent; done += piece.Length)
        {
            await Stream.WriteAsync(piece.AsMemory(0, Math.Min(piece.Length, sent - done)), cancel);
        }
    }

    public ValueTask SendAsync(byte[] bytes, CancellationToken cancel) => Stream.WriteAsync(bytes, cancel);

    public async Task<(char Type, byte[] Body)> ReadAsync(CancellationToken cancel)
    {
        byte[] head = new byte[5];
        await Stream.ReadExactlyAsync(head, cancel);
        byte[] body = new byte[BinaryPrimitives.ReadInt32BigEndian(head.AsSpan(1)) - 4];
        await Stream.ReadExactlyAsync(body, cancel);
        return ((char)head[0], body);
    }

    /// <summary>Waits until unread bytes have arrived, and no more come.</summary>
    public Task UntilFullAsync()
    {
        int before = 0;
        return Peers.Poll.UntilAsync(() => before == (before = socket.Available) && before > 0, pauseMs: 200);
    }

    /// <summary>Goes without a word: the server hears of it by a reset.</summary>
    public void Dispose()
    {
        if (socket.Connected)
        {
            socket.LingerState = new LingerOption(true, 0);
        }

        socket.Dispose();
    }

    public async Task SendAsync(char? type, byte[] body, CancellationToken cancel)
    {
        if (type is { } given)
        {
            await SendHeadAsync(given, body.Length, cancel);
        }
        else
        {
            byte[] length = new byte[4];
            BinaryPrimitives.WriteInt32BigEndian(length, body.Length + 4);
            await Stream.WriteAsync(length, cancel);
        }

        await Stream.WriteAsync(body, cancel);
    }

    private ValueTask SendHeadAsync(char type, int length, CancellationToken cancel)
    {
        byte[] head = new byte[5];
        head[0] = (byte)type;
        BinaryPrimitives.WriteInt32BigEndian(head.AsSpan(1), length + 4);
        return Stream.WriteAsync(head, cancel);
    }
}
