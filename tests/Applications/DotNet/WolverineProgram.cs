using System.Collections.Concurrent;
using JasperFx.Resources;
using Microsoft.Extensions.DependencyInjection;
using Microsoft.Extensions.Hosting;
using Microsoft.Extensions.Logging;
using Picodata.Peers;
using Weasel.Core.Migrations;
using Wolverine;
using Wolverine.ErrorHandling;
using Wolverine.Persistence.Durability;
using Wolverine.Postgresql;
using Wolverine.RDBMS;
using Xunit;

namespace Picodata.Applications;

internal static class WolverineProgram
{
    private const int Baskets = 20, PauseMs = 200;

    private static readonly TimeSpan Second = TimeSpan.FromSeconds(1);
    private static readonly DatabaseErrors Errors = new();

    public static ConcurrentQueue<string> Received { get; } = new();

    public static async Task UseAsync(string connection)
    {
        using IHost host = await StartAsync(connection);
        IMessageBus bus = host.MessageBus();
        for (int id = 1; id <= Baskets; id++)
        {
            await bus.InvokeAsync(new OpenBasket(id));
            await bus.InvokeAsync(new AddToBasket(id, id));
        }

        await bus.InvokeAsync(new CloseBasket(Baskets));
        await bus.SendAsync(new Poison());
        await bus.ScheduleAsync(new Local("late"), TimeSpan.FromDays(30));
        await ExchangeAsync(host);
    }

    public static async Task CheckAsync(string connection)
    {
        using IHost host = await StartAsync(connection);
        await ((IDatabase)host.Services.GetRequiredService<IMessageStore>()).AssertDatabaseMatchesConfigurationAsync();
        IMessageBus bus = host.MessageBus();
        for (int id = 1; id < Baskets; id++)
        {
            await bus.InvokeAsync(new AddToBasket(id, 0));
            Assert.Equal($"basket {id} has {id}", Received.Last());
        }

        await Assert.ThrowsAsync<Wolverine.Persistence.Sagas.UnknownSagaException>(() => bus.InvokeAsync(new AddToBasket(Baskets, 0)));
        await ExchangeAsync(host);
    }

    /// <summary>Sends messages by each route, waits until only the dead letter and the late message are left, and stops the host.</summary>
    private static async Task ExchangeAsync(IHost host)
    {
        Received.Clear();
        IMessageBus bus = host.MessageBus();
        await bus.SendAsync(new Local("local"));
        await bus.ScheduleAsync(new Local("local, scheduled"), Second);
        await bus.SendAsync(new Queued("queued"));
        await bus.ScheduleAsync(new Queued("queued, scheduled"), Second);
        await Poll.UntilAsync(() => Received.Count >= 4, pauseMs: PauseMs, detail: () => string.Join("; ", Received));
        IMessageStoreAdmin store = host.Services.GetRequiredService<IMessageStore>().Admin;
        await Poll.UntilAsync(
            async () => await store.FetchCountsAsync() is { DeadLetter: 1, Scheduled: 1, Incoming: 0, Outgoing: 0 }, pauseMs: PauseMs);
        Assert.Equal(["local", "local, scheduled", "queued", "queued, scheduled"], Received.Order());
        Errors.AssertNone();
        await host.StopAsync();
    }

    private static Task<IHost> StartAsync(string connection) => Host.CreateDefaultBuilder()
        .ConfigureLogging(logging => logging.ClearProviders().AddProvider(Errors))
        .UseWolverine(options =>
        {
            options.UsePostgresqlPersistenceAndTransport(connection, "public").AutoProvision();
            options.Policies.UseDurableLocalQueues();
            options.AddSagaType<Basket>("baskets");
            options.PublishMessage<Queued>().ToPostgresqlQueue("words");
            options.ListenToPostgresqlQueue("words");
            options.OnException<ArgumentException>().MoveToErrorQueue();
            options.Services.AddResourceSetupOnStartup();
            DurabilitySettings timers = options.Durability;
            timers.ScheduledJobFirstExecution = timers.ScheduledJobPollingTime = timers.UpdateMetricsPeriod = Second;
            timers.FirstHealthCheckExecution = timers.HealthCheckPollingTime = timers.CheckAssignmentPeriod = Second;
        })
        .StartAsync();
}

public sealed record Local(string Word);

public sealed record Queued(string Word);

public sealed record Poison;

public sealed record OpenBasket(int Id);

public sealed record AddToBasket(int Id, int Count);

public sealed record CloseBasket(int Id);

/// <summary>Wolverine finds this class by the end of its name.</summary>
public static class WordConsumer
{
    public static void Consume(Local message) => WolverineProgram.Received.Enqueue(message.Word);

    public static void Consume(Queued message) => WolverineProgram.Received.Enqueue(message.Word);

    public static void Consume(Poison message) => throw new ArgumentException("expected");
}

public sealed class Basket : Saga
{
    public int Id { get; set; }

    public int Count { get; set; }

    public static Basket Start(OpenBasket message) => new() { Id = message.Id };

    public void Handle(AddToBasket message)
    {
        Count += message.Count;
        WolverineProgram.Received.Enqueue($"basket {Id} has {Count}");
    }

    public void Handle(CloseBasket message) => MarkCompleted();
}
