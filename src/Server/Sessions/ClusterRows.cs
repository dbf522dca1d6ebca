using System.Collections.Concurrent;
using Picodata.Cluster;
using Picodata.Core;
using Picodata.Sql;
using Picodata.Storage.Files;

namespace Picodata.Server;

/// <summary>
/// What administrators change in the cluster's tables and parameters, as a compare-and-swap of the catalog; which rows may be changed is in <see cref="EditRules"/>.
/// Lives as long as the engine that it belongs to, on the primary.
/// </summary>
/// <param name="bringHome">Completes when the newest catalog is in this instance's tables.</param>
/// <param name="rules">True while this instance is the home's primary: after that, and elsewhere, parameters may be old.</param>
/// <param name="ending">Cancelled when the instance stops.</param>
internal sealed class ClusterRows(ICatalog catalog, Chance chance, Func<CancellationToken, ValueTask> bringHome, Func<bool> rules, TimeProvider time, CancellationToken ending) : IClusterRows
{
    private static readonly TimeSpan RetryPause = TimeSpan.FromSeconds(1);

    /// <summary>By parameter, the newest order.</summary>
    private readonly ConcurrentDictionary<string, object> governed = new(StringComparer.Ordinal);

    public ValueTask<bool> ChangeAsync(string table, IReadOnlyList<ChangedRow> rows, CancellationToken cancel) =>
        DecideAsync(table, model => EditRules.Decide(model, table, rows.Select(row => new RowEdit(row.Before, row.After))), cancel);

    public async ValueTask RequireInSyncAsync(IReadOnlyList<string> tiers, int count, CancellationToken cancel)
    {
        while (!await DecideAsync("min_in_sync", model => EditRules.RequireInSync(model, tiers, count), cancel))
        {
            // a reign has changed meanwhile
        }
    }

    private async ValueTask<bool> DecideAsync(string subject, Func<ClusterModel, ProposalBuilder?> decide, CancellationToken cancel)
    {
        try
        {
            ProposalBuilder? proposal = decide(ClusterModel.From(await catalog.ReadBarrierAsync(cancel)));
            bool isApplied = proposal is not null && (await catalog.ProposeAsync(proposal.Build(chance.NextUuid()), cancel)).IsApplied;
            try
            {
                await bringHome(cancel);
            }
            catch (OperationCanceledException) when (isApplied)
            {
                // it is done, and may just be why this session is being ended
            }

            return isApplied;
        }
        catch (Exception problem) when (problem is CatalogUnavailableException or PeerException)
        {
            throw new DbException(
                SqlStates.StatementCompletionUnknown, $"the catalog is unavailable right now, and it is not known whether {subject} was changed: {problem.Message}",
                hint: "check whether the change was applied before running it again; `picodata status` shows which instances are unavailable");
        }
    }

    public void Govern(string parameter, double value, double standard)
    {
        object order = new();
        governed[parameter] = order;
        _ = Task.Run(() => GovernAsync(parameter, value, standard, order), CancellationToken.None);
    }

    /// <summary>Until the catalog has the value, or a later one is on its way. A parameter that never was changed is not written.</summary>
    private async Task GovernAsync(string parameter, double value, double standard, object order)
    {
        while (governed[parameter] == order && rules())
        {
            try
            {
                ClusterModel model = ClusterModel.From(await catalog.ReadBarrierAsync(ending));
                if (model.NumberProperty(parameter) is { } known ? known == value : value == standard)
                {
                    return;
                }

                var writer = new MsgPackWriter(16);
                writer.WriteDouble(value);
                await catalog.ProposeAsync(new ProposalBuilder(model).PutProperty(parameter, writer.WrittenSpan).Build(chance.NextUuid()), ending);
            }
            catch (Exception nobody) when (nobody is CatalogUnavailableException or PeerException)
            {
                await Task.Delay(RetryPause, time, CancellationToken.None);
            }
            catch (OperationCanceledException)
            {
                return;
            }
        }
    }
}
