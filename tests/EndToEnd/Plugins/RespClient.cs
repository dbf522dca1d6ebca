using System.Net.Sockets;
using System.Text;

namespace Picodata.EndToEnd.Plugins;

/// <summary>
/// A plain client of Redis' protocol. A command is its words with blanks between them, and <c>""</c> is an empty word.
/// A reply is its first byte and its text, <c>nil</c>, <c>nil[]</c>, or its items in brackets. Each character is one byte.
/// </summary>
internal sealed class RespClient : IDisposable
{
    private readonly NetworkStream stream;
    private readonly StreamReader reader;

    public RespClient(int port)
    {
        stream = new TcpClient("127.0.0.1", port) { NoDelay = true }.GetStream();
        reader = new StreamReader(stream, Encoding.Latin1, detectEncodingFromByteOrderMarks: false);
    }

    public static string Show(object reply) => reply is object[] items ? $"[{string.Join(' ', items.Select(Show))}]" : (string)reply;

    public static async Task<RespClient> LogInAsync(int port, string user = "admin")
    {
        var client = new RespClient(port);
        return await client.AskAsync($"auth {user} {InstanceProcess.AdminPassword}") is var reply && reply == "+OK"
            ? client
            : throw new InvalidOperationException(reply);
    }

    public async Task<string> AskAsync(string command) => (await SendAsync(command))[0];

    public async Task<string[]> SendAsync(params string[] commands) => [.. (await ExchangeAsync(commands)).Select(Show)];

    /// <summary>Sends the commands as one pipeline. An array comes as object[], and any other reply as a string.</summary>
    public async Task<object[]> ExchangeAsync(params string[] commands)
    {
        await WriteAsync(string.Concat(commands.Select(command => command.Split(' ')).Select(words =>
            $"*{words.Length}\r\n"
            + string.Concat(words.Select(word => word == "\"\"" ? "" : word).Select(word => $"${word.Length}\r\n{word}\r\n")))));
        return await ReadAsync(commands.Length);
    }

    public async Task WriteAsync(string bytes) => await stream.WriteAsync(Encoding.Latin1.GetBytes(bytes));

    public async Task<string> ReadAsync() => Show((await ReadAsync(1))[0]);

    /// <summary>All that the server sends until it closes the connection.</summary>
    public Task<string> ReadToEndAsync() => reader.ReadToEndAsync().WaitAsync(TimeSpan.FromSeconds(60));

    public void Dispose() => stream.Socket.Dispose();

    private async Task<object[]> ReadAsync(int count)
    {
        object[] replies = new object[count];
        for (int i = 0; i < count; i++)
        {
            string line = await reader.ReadLineAsync().WaitAsync(TimeSpan.FromSeconds(60))
                ?? throw new IOException("the connection has ended");
            replies[i] = line switch
            {
                "$-1" => "nil",
                "*-1" => "nil[]",
                ['*', .. var length] => await ReadAsync(int.Parse(length)),
                ['$', .. var length] => "$" + await ReadBulkAsync(int.Parse(length)),
                _ => line,
            };
        }

        return replies;
    }

    private async Task<string> ReadBulkAsync(int length)
    {
        char[] text = new char[length + 2];
        return await reader.ReadBlockAsync(text) == text.Length
            ? new string(text, 0, length)
            : throw new IOException("the connection has ended");
    }
}
