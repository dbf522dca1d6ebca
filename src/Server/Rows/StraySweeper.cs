using Microsoft.Extensions.Logging;
using Picodata.Cluster;
using Picodata.Core;
using Picodata.Sharding;
using Picodata.Sql;

namespace Picodata.Server;

/// <summary>
/// Deletes the rows that a replicaset has brought back from an older copy, although their buckets have left it since. Scans would count
/// them twice, and a backup with them could not be restored. It runs at the home's primary. Thread-safe.
/// </summary>
internal sealed class StraySweeper(InstanceContext here, ICatalog catalog, Coordinator coordinator, Func<IReadOnlyList<SpreadTable>> tables)
{
    private static readonly TimeSpan FirstPause = TimeSpan.FromMilliseconds(250);
    private static readonly TimeSpan LongestPause = TimeSpan.FromSeconds(30);

    private readonly SemaphoreSlim turn = new(1);

    /// <summary>The tables that are done in a term of their owner, so that a retry does not lock them again.</summary>
    private readonly HashSet<(Guid Replicaset, long Term, uint SpaceId)> swept = [];

    /// <summary>Runs until it is cancelled.</summary>
    public async Task RunAsync(CancellationToken cancel)
    {
        TimeSpan pause = FirstPause;
        while (true)
        {
            var model = ClusterModel.From(catalog.Image);
            string[] strayed = [.. model.Replicasets.Keys.Where(name => ReplicasetRecovery.HasStrays(model, name))];
            foreach (string replicaset in strayed)
            {
                Task sweep = SweepAsync(replicaset, cancel);
                await sweep.ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
                if (sweep.Exception?.InnerException is { } failure)
                {
                    here.Log.LogWarning("the old rows at {Replicaset} are not deleted yet: {Reason}", replicaset, failure.Message);
                }
            }

            await (strayed.Length > 0 ? Task.Delay(pause, here.Time, cancel) : catalog.WaitBeyondAsync(model.Image.Index, cancel).AsTask());
            pause = strayed.Length == 0 ? FirstPause : pause * 2 < LongestPause ? pause * 2 : LongestPause;
        }
    }

    /// <summary>Completes when a replicaset has no such rows. 08006 or 55P03 when it is away, or a table is busy.</summary>
    public async Task SweepAsync(string replicaset, CancellationToken cancel)
    {
        if (!ReplicasetRecovery.HasStrays(ClusterModel.From(catalog.Image), replicaset))
        {
            return;
        }

        await turn.WaitAsync(cancel);
        try
        {
            if (ClusterModel.From(catalog.Image) is var model && ReplicasetRecovery.HasStrays(model, replicaset))
            {
                await DeleteAsync(replicaset, model.Replicasets[replicaset].Uuid, model.Reigns[replicaset].Term, cancel);
                CatalogProposal note = ReplicasetRecovery.NoteSwept(model, replicaset).Build(here.Chance.NextUuid());
                if (!(await catalog.ProposeAsync(note, cancel)).IsApplied)
                {
                    throw new DbException(SqlStates.LockNotAvailable, $"replicaset {replicaset} has gone back again meanwhile");
                }
            }
        }
        finally
        {
            turn.Release();
        }
    }

    private async Task DeleteAsync(string replicaset, Guid uuid, long term, CancellationToken cancel)
    {
        foreach (SpreadTable table in tables().Where(table => !swept.Contains((uuid, term, table.SpaceId))))
        {
            // The search that finds nothing waits until the replicas have the deletes.
            while (await coordinator.DeleteStraysAsync(table, replicaset, cancel) is > 0 and var count)
            {
                here.Log.LogWarning(
                    "{Count} old rows of table {Table} were deleted at {Replicaset}: their buckets had left it after its copy was made",
                    count, table.Name, replicaset);
            }

            swept.Add((uuid, term, table.SpaceId));
        }
    }
}
