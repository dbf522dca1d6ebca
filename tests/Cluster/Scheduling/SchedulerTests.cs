using System.Runtime.CompilerServices;
using Picodata.Harness.Scheduling;
using Xunit;

namespace Picodata.ClusterUnit.Scheduling;

/// <summary>The scheduler owns every kind of wait, and notices what escapes it.</summary>
public sealed class SchedulerTests
{
    [Fact]
    public async Task Seeds_give_different_orders_and_each_gives_the_same_one_again()
    {
        IReadOnlyList<SimulatedRun<string>> runs = await new Seeds(1, 10).PassAsync(RaceAsync, 3);

        Assert.InRange(runs.Select(run => run.Result).Distinct().Count(), 6, 10);
        Assert.Equal(runs.Skip(5), await new Seeds(6, 5).PassAsync(RaceAsync, 3));
        Assert.All(runs, run => Assert.InRange(run.VirtualTime.TotalMinutes, 3, 4));
    }

    [Theory]
    [InlineData("deadlock", "deadlock: nothing can run")]
    [InlineData("endless", "has not ended")]
    [InlineData("real timer", "a timer runs on real time")]
    [InlineData("real thread", "a thread runs outside the simulation")]
    [InlineData("unhandled", "an exception would have ended the process")]
    public async Task A_run_that_goes_wrong_fails_with_the_reason(string mistake, string reason) =>
        Assert.Contains(reason, Assert.Single(await new Seeds(1, 2).RunAsync(GoWrongAsync, mistake)).Failure);

    [Fact]
    public async Task Finalizers_run_only_between_runs() =>
        Assert.Equal([0, 1, 2], (await new Seeds(1, 3).PassAsync(CountFinalizedAsync, 200)).Select(run => run.Result));

    /// <summary>Leaves one object to the finalizer thread, and gives that thread real time for it.</summary>
    private static Task<int> CountFinalizedAsync(int seed, int milliseconds)
    {
        Finalized.Abandon();
        GC.Collect();
        Thread.Sleep(milliseconds);
        return Task.FromResult(Finalized.Count);
    }

    /// <summary>Returns the order in which five kinds of waiters took their steps.</summary>
    private static async Task<string> RaceAsync(int seed, int steps)
    {
        var order = new List<char>();
        object monitor = new();
        using var never = new AutoResetEvent(false);
        Task Repeat(char name, Action wait) => Surroundings.Threads.RunAsync("test", () =>
        {
            for (int step = 0; step < steps; step++)
            {
                wait();
                order.Add(name);
            }
        });

        void WaitInMonitor()
        {
            lock (monitor)
            {
                Assert.False(Monitor.Wait(monitor, TimeSpan.FromMinutes(1)));
            }
        }

        await Task.WhenAll(
            Repeat('m', WaitInMonitor),
            Repeat('e', () => Assert.False(never.WaitOne(TimeSpan.FromMinutes(1)))),
            Repeat('d', () => Surroundings.DelayAsync(60_000).GetAwaiter().GetResult()),
            Repeat('p', () => Task.Run(() => { }).GetAwaiter().GetResult()),
            Repeat('q', () => Task.Run(async () => await Task.Yield()).GetAwaiter().GetResult()));
        return string.Concat(order);
    }

    private static async Task<bool> GoWrongAsync(int seed, string mistake)
    {
        switch (mistake)
        {
            case "endless":
                await Surroundings.DelayAsync(TimeSpan.FromHours(1).TotalMilliseconds);
                break;
            case "real timer":
                await Task.Delay(TimeSpan.FromHours(1));
                break;
            case "real thread":
                var thread = new Thread(() => Assert.Throws<InvalidOperationException>(() => Surroundings.Time.GetTimestamp()));
                SynchronizationContext.SetSynchronizationContext(null);
                thread.Start();
                thread.Join();
                break;
            case "unhandled":
                ThreadPool.QueueUserWorkItem(_ => throw new IOException("nobody catches this"));
                break;
        }

        return await new TaskCompletionSource<bool>().Task;
    }

    private sealed class Finalized
    {
        ~Finalized() => Count++;

        public static int Count { get; private set; }

        [MethodImpl(MethodImplOptions.NoInlining)]
        public static void Abandon() => _ = new Finalized();
    }
}
