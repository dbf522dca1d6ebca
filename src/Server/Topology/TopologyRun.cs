using System.Diagnostics;
using Picodata.Cluster;
using Picodata.Core;

namespace Picodata.Server;

/// <summary>Asks the cluster for a <see cref="TopologyChange"/>, and prints its progress. Every step can be repeated.</summary>
internal sealed class TopologyRun(TopologyChange change, PeerReach reach, TextWriter output)
{
    private static readonly TimeSpan LookInterval = TimeSpan.FromMilliseconds(250), CallLimit = TimeSpan.FromSeconds(20);

    private readonly PeerReach calls = reach with { Limit = reach.Limit < CallLimit ? reach.Limit : CallLimit };

    /// <summary>True once the cluster may have heard of the change.</summary>
    public bool HasAsked { get; private set; }

    /// <param name="waits">False: returns as soon as the catalog has the request.</param>
    /// <exception cref="ConfigException">The change was refused, or was not complete within the time limit.</exception>
    public async Task RunAsync(bool waits, CancellationToken cancel)
    {
        string? shown = null;
        (long Index, long Terms)? recorded = null;
        for (var watch = Stopwatch.StartNew(); ; await Task.Delay(LookInterval, cancel))
        {
            RecoverySight sight = await ClusterSession.SeeAsync(calls, cancel);
            ClusterModel model = sight.Model;
            string? statement = change.Statement(model);
            long terms = model.Reigns.Values.Sum(reign => reign.Term);

            // A new term withdraws the request for a switchover, so it is made again then.
            if (statement is not null && model.Image.Index > recorded?.Index && terms == recorded?.Terms)
            {
                throw new ConfigException("another order has replaced the request; see `picodata status`");
            }

            recorded = statement is null ? (model.Image.Index, terms) : recorded;
            string? pending = statement is null ? change.Pending(model, sight.Voters) : await AskAsync(statement, cancel);
            if (pending is null || (statement is null && !waits))
            {
                output.WriteLine(pending is null ? change.Result : $"the change is recorded: {pending}");
                return;
            }

            if (pending != shown)
            {
                output.WriteLine(shown = pending);
            }

            if (watch.Elapsed > reach.Limit)
            {
                throw new ConfigException(
                    $"not complete after {reach.Limit.TotalSeconds} s: {pending}. The change continues; `picodata status` shows what "
                        + "holds it up");
            }
        }
    }

    /// <summary>A switchover may end the very session that asks for it, so the next look at the catalog decides.</summary>
    private async Task<string> AskAsync(string statement, CancellationToken cancel)
    {
        try
        {
            using PgClient session = await ClusterSession.OpenAsync(calls, cancel);
            HasAsked = true;
            await session.QueryAsync(statement, cancel).WaitAsync(calls.Limit, cancel);
            return statement;
        }
        catch (PgServerException refused) when (refused.SqlState[..2] is not ("08" or "40" or "57"))
        {
            throw new ConfigException(refused.Message);
        }
        catch (Exception lost) when (lost is PgServerException or IOException or PeerException or TimeoutException)
        {
            return $"asking again: {lost.Message.Split('\n')[0]}";
        }
    }
}
