using Microsoft.Extensions.Logging;
using Picodata.Plugins;

namespace Picodata.Cache;

/// <summary>Deletes the rows of expired keys. No command sees such keys, so this only frees memory.</summary>
internal sealed class Expiry(IServiceContext context, IDatabase database, CacheStore store, TimeProvider time, ILogger<Expiry> log)
{
    private const int KeysInRound = 500;

    private static readonly TimeSpan Pause = TimeSpan.FromSeconds(1);

    /// <summary>A writing batch deletes the expired ones among its keys. So it need only name them.</summary>
    public static readonly Command Sweep = new("sweep", -1, Access.Write, KeyPlaces.All, _ => new(Reply.Ok));

    public async Task RunAsync(CancellationToken cancel)
    {
        while (true)
        {
            if (!context.Instance.IsPrimary || !await TrySweepAsync(cancel))
            {
                await Task.Delay(Pause, time, cancel);
            }
        }
    }

    /// <summary>True when more keys may have expired.</summary>
    private async Task<bool> TrySweepAsync(CancellationToken cancel)
    {
        try
        {
            SqlResult expired = await database.QueryAsync(
                $"SELECT db, key FROM cache.keys WHERE expires_at <= $1 LIMIT {KeysInRound}",
                [time.GetUtcNow().ToUnixTimeMilliseconds()], cancel);
            Call[] calls = [.. expired.Rows.Select(row => new Call(Sweep, [[], (byte[])row[1]!], (int)(long)row[0]!, 0))];
            return calls.Length > 0 && (await store.RunAsync(new Request(calls)))!.All(reply => reply == Reply.Ok)
                && calls.Length == KeysInRound;
        }
        catch (DatabaseException failed) when (failed.IsTransient || failed.SqlState == "40003")
        {
            log.LogDebug("expired keys are deleted later: {Reason}", failed.Message);
            return false;
        }
    }
}
