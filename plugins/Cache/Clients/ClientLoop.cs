using System.Buffers;
using System.IO.Pipelines;
using Microsoft.Extensions.Options;
using Picodata.Plugins;

namespace Picodata.Cache;

/// <summary>Reads one client's requests and sends its replies, until the client leaves or the next version takes the connection.</summary>
internal sealed class ClientLoop(IPluginConnection connection, Client client, IOptionsMonitor<CacheOptions> options)
{
    /// <summary>A longer pipeline is answered in several rounds.</summary>
    private const int MostInRound = 512;

    private readonly RequestParser parser = new();
    private readonly ReplyWriter writer = new(connection.Output);

    public async Task RunAsync(CancellationToken leaving)
    {
        using CancellationTokenRegistration wake = leaving.Register(connection.Input.CancelPendingRead);
        await client.ResumeAsync(leaving);
        for (bool isOpen = true; ; isOpen = await ReadRoundAsync(leaving))
        {
            await writer.WriteAsync(await client.FinishRoundAsync());
            client.Replies.Clear();
            if (!isOpen || client.IsClosing)
            {
                return;
            }

            if (leaving.IsCancellationRequested && !parser.IsInsideRequest)
            {
                connection.HandOver(client.Save());
                return;
            }
        }
    }

    /// <summary>False when the client will send no more.</summary>
    private async ValueTask<bool> ReadRoundAsync(CancellationToken leaving)
    {
        ReadResult read = await connection.Input.ReadAsync(CancellationToken.None);
        ReadOnlySequence<byte> input = read.Buffer;
        bool needsMore = false;
        try
        {
            for (int count = 0; count < MostInRound && !needsMore && !client.IsClosing; count++)
            {
                byte[][]? request = parser.TryRead(ref input, client.MaySendLargeRequests, options.CurrentValue.MaxValueSize);
                needsMore = request is null;
                await (request is null ? default : client.TakeAsync(request, leaving));
                if (leaving.IsCancellationRequested)
                {
                    break;
                }
            }
        }
        catch (ProtocolException wrong)
        {
            await client.RefuseAsync(wrong.Message);
        }

        connection.Input.AdvanceTo(input.Start, needsMore ? input.End : input.Start);
        return !(read.IsCompleted && needsMore);
    }
}
