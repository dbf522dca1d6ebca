using System.Text;

namespace Picodata.EndToEnd.Cluster;

/// <summary>The sessions of one script, by name, at the instance that clients of a <see cref="MixedCluster"/> use. Behind DDL the script goes on when its tables are spread.</summary>
internal sealed class ScriptSessions(MixedCluster cluster, Spreading spreading) : IDisposable
{
    private static readonly TimeSpan Patience = TimeSpan.FromSeconds(60);

    private readonly Dictionary<string, RawClient> clients = [];
    private bool hasDefined;

    /// <summary>A refused log-in is an answer too.</summary>
    /// <param name="copyData">For COPY FROM STDIN.</param>
    public async Task<WireAnswer> AskAsync(string session, string user, string sql, string? copyData = null)
    {
        hasDefined = hasDefined && !await spreading.TryWaitAsync();
        using var limit = new CancellationTokenSource(Patience);
        try
        {
            if (!clients.TryGetValue(session, out RawClient? client))
            {
                await cluster.SetPasswordAsync(user);
                clients[session] = client = await RawClient.ConnectAsync(cluster.Entry, limit.Token);
                await client.LogInAsync(user, InstanceProcess.AdminPassword, limit.Token);
            }

            await client.QueryAsync(sql, limit.Token);
            var answer = new WireAnswer(await ReadAsync(client, copyData, limit.Token));
            hasDefined |= answer.Defines;
            return answer;
        }
        catch (IOException refused) when (refused.Message.Contains("SFATAL\0", StringComparison.Ordinal))
        {
            Close(session);
            return new WireAnswer([('E', Encoding.UTF8.GetBytes(refused.Message[refused.Message.IndexOf("SFATAL\0", StringComparison.Ordinal)..]))]);
        }
        catch (Exception broken) when (broken is IOException or OperationCanceledException)
        {
            throw new IOException($"{user} got no answer to {sql}\n{cluster.Processes.Logs()}", broken);
        }
    }

    public void Close(string session)
    {
        clients.Remove(session, out RawClient? client);
        client?.Dispose();
    }

    public void Dispose()
    {
        foreach (RawClient client in clients.Values)
        {
            client.Dispose();
        }
    }

    private static async Task<List<(char Type, byte[] Body)>> ReadAsync(RawClient client, string? copyData, CancellationToken cancel)
    {
        var messages = new List<(char Type, byte[] Body)>();
        while (await client.ReadAsync(cancel) is { Type: not 'Z' } message)
        {
            messages.Add(message);
            if (message.Type == 'G')
            {
                await client.SendAsync('d', Encoding.UTF8.GetBytes(copyData ?? ""), cancel);
                await client.SendAsync('c', [], cancel);
            }
            else if (message.Type == 'E' && message.Body.AsSpan().StartsWith("SFATAL\0"u8))
            {
                throw new IOException(Encoding.UTF8.GetString(message.Body));
            }
        }

        return messages;
    }
}
