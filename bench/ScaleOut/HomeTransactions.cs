using Picodata.EndToEnd;
using Picodata.EndToEnd.Watching;

namespace Picodata.Bench;

/// <summary>Reads from the instances' metrics how many transactions have needed the home, and why.</summary>
internal sealed class HomeTransactions
{
    private readonly List<string> doors = [];

    /// <summary>Returns the plan of an instance whose metrics can be read.</summary>
    public NodePlan Watch(NodePlan plan)
    {
        doors.Add($"127.0.0.1:{Ports.Next()}");
        return plan with { Arguments = Scraped.Listen(doors[^1]) };
    }

    /// <summary>Adds the transactions that have needed the home during some work to their counts by reason.</summary>
    public async Task CountAsync(Dictionary<string, double> counts, Func<Task> work)
    {
        Dictionary<string, double> before = await ReadAsync();
        await work();
        foreach ((string reason, double count) in await ReadAsync())
        {
            counts[reason] = counts.GetValueOrDefault(reason) + count - before[reason];
        }
    }

    /// <summary>Each reason with its share of all transactions.</summary>
    public static string Describe(Dictionary<string, double> counts, double transactions) => string.Join(
        ", ",
        counts.Select(count => (Reason: count.Key, Share: count.Value / transactions))
            .Where(one => one.Share >= 0.001).OrderByDescending(one => one.Share).Select(one => $"{one.Reason} {one.Share:P1}"));

    private async Task<Dictionary<string, double>> ReadAsync() =>
        (await Task.WhenAll(doors.Select(Scraped.FromAsync)))
            .SelectMany(metrics => metrics.Series("pico_sql_home_transactions_total"))
            .GroupBy(series => series.Labels.Split("reason=\"")[1].Split('"')[0])
            .ToDictionary(reason => reason.Key, reason => reason.Sum(series => series.Value));
}
