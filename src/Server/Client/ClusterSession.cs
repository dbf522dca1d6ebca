using System.Diagnostics;
using Picodata.Cluster;
using Picodata.Core;

namespace Picodata.Server;

/// <summary>Sessions of admin at the instance that runs them, for commands that know the address of any instance and the service password.</summary>
internal static class ClusterSession
{
    private static readonly TimeSpan LookInterval = TimeSpan.FromMilliseconds(250);

    /// <summary>Waits for a primary while the command's time limit lasts: a failover takes less. What goes wrong is a <see cref="ConfigException"/>.</summary>
    public static async Task<PgClient> OpenAsync(PeerReach reach, CancellationToken cancel, string? database = null)
    {
        for (var watch = Stopwatch.StartNew(); ; await Task.Delay(LookInterval, cancel))
        {
            (string asked, RecoverySight sight) = await LookAsync(reach, cancel);
            ClusterModel model = sight.Model;
            string reason = "no primary is known";
            if (model.DataReplicaset is { } home && model.ReignOf(home)?.Primary is { } primary && model.Instances.GetValueOrDefault(primary) is { } row && model.AddressOf(row) is { } address)
            {
                try
                {
                    return await BeginAsync(reach, address, database ?? PgClient.FirstDatabase, cancel);
                }
                catch (PeerException failed)
                {
                    reason = failed.Message;
                }
            }

            if (watch.Elapsed > reach.Limit)
            {
                throw new ConfigException($"no instance can run SQL sessions: {reason}. See picodata status --peer {asked}");
            }
        }
    }

    /// <summary>UUID of the cluster that is reached.</summary>
    public static async Task<Guid> FindUuidAsync(PeerReach reach, CancellationToken cancel) => (await SeeAsync(reach, cancel)).Model.ClusterUuid;

    /// <summary>The catalog and the voters, from the first instance that answers.</summary>
    public static async Task<RecoverySight> SeeAsync(PeerReach reach, CancellationToken cancel) => (await LookAsync(reach, cancel)).Sight;

    private static async Task<PgClient> BeginAsync(PeerReach reach, string address, string database, CancellationToken cancel)
    {
        PeerLine line = await PeerLine.ConnectAsync(address, reach.Proof, PeerIdentity.Tool, reach.Limit, cancel);
        try
        {
            return await PgClient.BeginAsync(await line.OpenAsync(StreamServices.Session, SessionOpening.Encode("admin", null), cancel), cancel, database);
        }
        catch
        {
            await line.DisposeAsync();
            throw;
        }
    }

    /// <summary>The catalog as the first instance knows it that answers.</summary>
    private static async Task<(string Address, RecoverySight Sight)> LookAsync(PeerReach reach, CancellationToken cancel)
    {
        var failures = new List<string>();
        foreach (string address in reach.Addresses)
        {
            try
            {
                byte[] question = RecoverySight.WithoutNewestCommit.ToArray();
                return (address, RecoverySight.Decode((await reach.CallAsync(address, RecoverySight.Procedure, question, cancel)).Span));
            }
            catch (PeerException failed)
            {
                failures.Add($"{address}: {failed.Message}");
            }
        }

        throw new ConfigException(string.Join('\n', failures));
    }
}
