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

    /// <summary>The counts since the instances started, by reason.</summary>
    public async Task<Dictionary<string, double>> CountAsync() =>
        (await Task.WhenAll(doors.Select(Scraped.FromAsync)))
            .SelectMany(metrics => metrics.Series("pico_sql_home_transactions_total"))
            .GroupBy(series => series.Labels.Split("reason=\"")[1].Split('"')[0])
            .ToDictionary(reason => reason.Key, reason => reason.Sum(series => series.Value));

    /// <summary>Each reason that has grown between two counts, as a share of all transactions.</summary>
    public static string Describe(Dictionary<string, double> before, Dictionary<string, double> after, double transactions) => string.Join(
        ", ",
        after.Select(now => (Reason: now.Key, Share: (now.Value - before[now.Key]) / transactions))
            .Where(grown => grown.Share >= 0.001).OrderByDescending(grown => grown.Share)
            .Select(grown => $"{grown.Reason} {grown.Share:P1}"));
}
