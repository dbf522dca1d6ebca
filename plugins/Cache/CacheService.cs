using System.Diagnostics.Metrics;
using Microsoft.Extensions.Logging;
using Microsoft.Extensions.Options;
using Picodata.Plugins;

namespace Picodata.Cache;

/// <summary>Accepts this instance's clients. Any instance answers for any key.</summary>
internal sealed class CacheService(
    IServiceContext context, IOptionsMonitor<CacheOptions> options, CacheStore store, Rights rights, Channels channels, Expiry expiry,
    IMeterFactory meters, ILogger<CacheService> log) : IPluginService<CacheOptions>
{
    private int clients;
    private long lastClientId = Random.Shared.NextInt64(1L << 40);

    public Task StartAsync(CancellationToken cancellationToken)
    {
        Meter meter = meters.Create("cache");
        meter.CreateObservableGauge("clients", () => clients, description: "Open connections");
        meter.CreateObservableCounter("commands_total", () => store.Commands, description: "Commands that have reached the tables");
        meter.CreateObservableCounter("batches_total", () => store.Batches, description: "Transactions that have run these commands");
        context.MapCall(Channels.Path, channels.ReceiveAsync);
        context.StartJob("expiry", expiry.RunAsync);
        if (!context.Listen(ServeAsync))
        {
            log.LogInformation(
                "this instance takes no clients: `instance.plugin.{Plugin}.service.server.listener` is not set", context.Plugin);
        }

        return Task.CompletedTask;
    }

    private async Task ServeAsync(IPluginConnection connection, CancellationToken leaving)
    {
        try
        {
            if (Interlocked.Increment(ref clients) > options.CurrentValue.MaxClients && connection.HandedOverState is null)
            {
                await new ReplyWriter(connection.Output).WriteAsync([Reply.Error("ERR max number of clients reached")]);
                return;
            }

            ClientState state = ClientState.From(connection.HandedOverState) ?? new() { Id = Interlocked.Increment(ref lastClientId) };
            using var subscriber = new Subscriber(connection, channels, state);
            var client = new Client(connection, state, subscriber, new ServerParts(options, store, rights, channels, () => clients));
            await new ClientLoop(connection, client, options).RunAsync(leaving);
        }
        finally
        {
            Interlocked.Decrement(ref clients);
        }
    }
}
