using System.Collections.Concurrent;
using System.Net.Sockets;
using Npgsql;
using Picodata.Peers;
using Xunit.Sdk;

namespace Picodata.EndToEnd;

/// <summary>
/// Clients that repeat their work while instances fail. After an error a client connects again, to a random instance.
/// A failed assertion ends all of them.
/// </summary>
/// <param name="instances">Those that clients may connect to now.</param>
/// <param name="options">More parts of the connection string.</param>
internal sealed class RetryingClients(Func<InstanceProcess[]> instances, string options = "") : IAsyncDisposable
{
    private readonly ConcurrentDictionary<string, int> failures = new();
    private readonly CancellationTokenSource over = new();
    private readonly List<Task> clients = [];
    private volatile Exception? wrong;

    /// <summary>The most frequent errors, with their counts.</summary>
    public string Failures => AckedWriters.Describe(failures);

    private bool GoesOn => !over.IsCancellationRequested && wrong is null;

    /// <summary>Starts a client, with a seeded source of chance.</summary>
    public void Add(Func<NpgsqlConnection, Random, Task> step) => Start(async (instance, chance) =>
    {
        await using var connection = new NpgsqlConnection($"{instance.ConnectionString};Timeout=5;Command Timeout=20;{options}");
        await connection.OpenAsync(over.Token);
        while (GoesOn)
        {
            await step(connection, chance);
        }
    });

    /// <summary>Starts a client that writes its own messages.</summary>
    public void AddRaw(string user, string password, Func<RawClient, Random, Task> step) => Start(async (instance, chance) =>
    {
        using var limit = new CancellationTokenSource(TimeSpan.FromSeconds(5));
        using RawClient client = await RawClient.ConnectAsync(instance, limit.Token);
        await client.LogInAsync(user, password, limit.Token);
        while (GoesOn)
        {
            await step(client, chance);
        }
    });

    /// <summary>Waits for a condition. Throws at once when a client has got a wrong answer.</summary>
    public Task UntilAsync(Func<bool> isDone, string what) => Poll.UntilAsync(
        () =>
        {
            ThrowIfWrong();
            return isDone();
        },
        what, seconds: 60, pauseMs: 10, detail: () => $"clients saw {Failures}");

    /// <summary>Lets each client finish its step. Throws if one has got a wrong answer, or an error that drivers do not retry.</summary>
    /// <param name="alsoExpected">More SQLSTATEs that clients may have seen.</param>
    public async Task StopAsync(params string[] alsoExpected)
    {
        await DisposeAsync();
        ThrowIfWrong();
        string[] strange =
            [.. failures.Keys.Where(kind => !FailoverErrors.IsRetryable(kind) && !alsoExpected.Append("40P01").Contains(kind[..5]))];
        if (strange.Length > 0)
        {
            throw new InvalidOperationException($"clients saw {string.Join("; ", strange)}");
        }
    }

    public async ValueTask DisposeAsync()
    {
        await over.CancelAsync();
        await Task.WhenAll(clients);
    }

    private void ThrowIfWrong()
    {
        if (wrong is { } found)
        {
            throw new InvalidOperationException($"a client has got a wrong answer: {found.Message}", found);
        }
    }

    private void Start(Func<InstanceProcess, Random, Task> session)
    {
        var chance = new Random(clients.Count);
        clients.Add(Task.Run(() => RepeatAsync(session, chance)));
    }

    private async Task RepeatAsync(Func<InstanceProcess, Random, Task> session, Random chance)
    {
        while (GoesOn)
        {
            try
            {
                await session(chance.GetItems(instances(), 1)[0], chance);
            }
            catch (OperationCanceledException) when (over.IsCancellationRequested)
            {
                return;
            }
            catch (Exception answer) when (answer is XunitException or InvalidDataException)
            {
                wrong ??= answer;
            }
            catch (Exception broken) when (broken is NpgsqlException or TimeoutException or OperationCanceledException
                or InvalidOperationException or IOException or SocketException)
            {
                failures.AddOrUpdate(FailoverErrors.KindOf(broken), 1, static (_, times) => times + 1);
                await Task.Delay(5);
            }
        }
    }
}
