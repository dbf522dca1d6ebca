namespace Picodata.EndToEnd.Watching;

/// <summary>Adds up a counter of several instances across their restarts. What one counts after its last reading is missed.</summary>
/// <param name="doors">Their HTTP addresses.</param>
internal sealed class CounterSum(string[] doors, string metric)
{
    private readonly double[] last = new double[doors.Length];
    private double sum;

    /// <summary>Reads the counters again, and returns the sum so far.</summary>
    public async Task<double> AddAsync()
    {
        foreach ((int index, Scraped metrics) in (await Task.WhenAll(doors.Select(Scraped.FromAsync))).Index())
        {
            double now = metrics.Sum(metric);
            (sum, last[index]) = (sum + (now < last[index] ? now : now - last[index]), now);
        }

        return sum;
    }
}
