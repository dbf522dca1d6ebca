using System.Buffers.Binary;
using System.Net;
using System.Net.Sockets;
using Npgsql;

namespace Picodata.EndToEnd;

/// <summary>
/// A port that leads to an instance of a cluster, and tells a client that its DDL is committed only when the tables of the first database are spread.
/// A new table is spread within a second or so, and a short program would be over by then.
/// </summary>
internal sealed class SpreadingRelay : IAsyncDisposable
{
    private const int HeadLength = 5, TlsRequestLength = 8;

    /// <summary>Tables with another unique key than the primary one may stay whole.</summary>
    private const string Tables = """
        SELECT c.oid::regclass::text FROM pg_class c
        WHERE relkind = 'r' AND relpersistence = 'p' AND relnamespace = 'public'::regnamespace AND NOT EXISTS (SELECT FROM pg_index WHERE indrelid = c.oid AND indisunique AND NOT indisprimary)
        """;

    private readonly Socket listener;
    private readonly CancellationTokenSource end = new();
    private readonly ClusterProcesses cluster;
    private readonly InstanceProcess instance;
    private readonly Func<Task> spread;
    private readonly Task serving;

    /// <summary>Leads to the home.</summary>
    public SpreadingRelay(ClusterProcesses cluster)
        : this(cluster, "i1", new IPEndPoint(IPAddress.Loopback, 0), null)
    {
    }

    /// <param name="door">At a Unix socket the relay gives admin's password itself, which has to be stored with md5.</param>
    /// <param name="spread">Waits until the tables are spread.</param>
    public SpreadingRelay(ClusterProcesses cluster, string instance, EndPoint door, Func<Task>? spread)
    {
        this.cluster = cluster;
        this.instance = cluster[instance];
        this.spread = spread ?? (() => cluster.UntilAsync("the tables are spread", AreSpreadAsync));
        listener = new Socket(door.AddressFamily, SocketType.Stream, ProtocolType.Unspecified);
        listener.Bind(door);
        listener.Listen();
        serving = ServeAsync();
    }

    public int Port => ((IPEndPoint)listener.LocalEndPoint!).Port;

    /// <summary>True when a client has gone on with a table that is spread.</summary>
    public bool HasSpread { get; private set; }

    private bool IsLocal => listener.AddressFamily == AddressFamily.Unix;

    /// <summary>True for the command tag of a statement that may leave a table at the home.</summary>
    public static bool Defines(ReadOnlySpan<byte> tag) => tag.StartsWith("CREATE "u8) || tag.StartsWith("ALTER "u8) || tag.StartsWith("TRUNCATE "u8);

    public async ValueTask DisposeAsync()
    {
        await end.CancelAsync();
        await serving;
        listener.Dispose();
        end.Dispose();
    }

    private async Task ServeAsync()
    {
        var connections = new List<Task>();
        try
        {
            while (true)
            {
                connections.Add(RelayAsync(await listener.AcceptAsync(end.Token)));
            }
        }
        catch (OperationCanceledException)
        {
            await Task.WhenAll(connections);
        }
    }

    private async Task RelayAsync(Socket client)
    {
        using var server = new TcpClient { NoDelay = true };
        await using (var near = new NetworkStream(client, ownsSocket: true))
        {
            try
            {
                if (!IsLocal)
                {
                    client.NoDelay = true;
                }

                await server.ConnectAsync(IPAddress.Loopback, instance.PgPort, end.Token);
                NetworkStream far = server.GetStream();
                byte[] first;
                while ((first = await ReadAsync(near, sizeof(int))).Length == TlsRequestLength)
                {
                    near.WriteByte((byte)'N');
                }

                await far.WriteAsync(first, end.Token);
                await await Task.WhenAny(near.CopyToAsync(far, end.Token), AnswerAsync(far, near));
            }
            catch (Exception ended) when (ended is IOException or OperationCanceledException)
            {
                // one side has gone
            }
        }
    }

    private async Task AnswerAsync(NetworkStream server, NetworkStream client)
    {
        bool hasDefined = false;
        while (true)
        {
            byte[] message = await ReadAsync(server, HeadLength);
            byte[] body = message[HeadLength..];
            if (IsLocal && message[0] == 'R' && body is [0, 0, 0, 5, .. var salt])
            {
                await server.WriteAsync(RawClient.Md5Answer("admin", InstanceProcess.AdminPassword, salt), end.Token);
                continue;
            }

            hasDefined |= message[0] == 'C' && Defines(body);
            if (hasDefined && message[0] == 'Z' && body[0] == 'I')
            {
                hasDefined = false;
                await spread();
            }

            await client.WriteAsync(message, end.Token);
        }
    }

    /// <summary>A whole message, whose length stands at the end of its head.</summary>
    private async Task<byte[]> ReadAsync(NetworkStream from, int headLength)
    {
        byte[] message = new byte[headLength];
        await from.ReadExactlyAsync(message, end.Token);
        Array.Resize(ref message, headLength - sizeof(int) + BinaryPrimitives.ReadInt32BigEndian(message.AsSpan(headLength - sizeof(int))));
        await from.ReadExactlyAsync(message.AsMemory(headLength), end.Token);
        return message;
    }

    private async Task<bool> AreSpreadAsync()
    {
        await using NpgsqlConnection connection = await cluster["i1"].OpenAsync();
        await using var list = new NpgsqlCommand($"SELECT array({Tables})", connection);
        string[] tables = (string[])(await list.ExecuteScalarAsync())!;
        foreach (string table in tables)
        {
            if (!await ClusterProcesses.IsSpreadAsync(connection, table))
            {
                return false;
            }
        }

        HasSpread |= tables.Length > 0;
        return true;
    }
}
