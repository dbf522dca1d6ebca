using Microsoft.Extensions.Logging;
using Picodata.Backup;
using Picodata.Cluster;
using Picodata.Core;
using Picodata.Storage.Files;

namespace Picodata.Server;

/// <summary>The configurations of all instances, which a backup holds too.</summary>
internal sealed class BackupConfigurations(InstanceContext here, Membership member)
{
    /// <summary>Asked of every instance: its configuration as YAML.</summary>
    public const string Procedure = ".proc_configuration";

    private static readonly TimeSpan ConfigurationLimit = TimeSpan.FromSeconds(2);

    public async Task<IReadOnlyList<InstanceConfiguration>> AskAllAsync(CancellationToken cancel)
    {
        ClusterModel model = member.Model;
        return await Task.WhenAll(model.Instances.Values.Where(row => !row.IsExpelled).Select(async row =>
        {
            var known = new BackedInstance(row.Name, row.Uuid, row.ReplicasetName, row.Tier, null);
            return new InstanceConfiguration(known, row.Name == member.Self.Name ? ConfigYaml.Of(here.Config) : await AskAsync(row.Name, model.AddressOf(row), cancel));
        }));
    }

    /// <summary>A warning if only some members of the home archive its log. Nothing else notices that before a failover.</summary>
    public IEnumerable<string> DescribeUnarchived(IEnumerable<InstanceConfiguration> configured)
    {
        ILookup<bool, string> members = configured
            .Where(one => one.Text is not null && one.Instance.Replicaset == member.Self.ReplicasetName)
            .ToLookup(
                one => ConfigYaml.Flatten(one.Text!).GetValueOrDefault("instance.archive_dir") is { Length: > 0 },
                one => one.Instance.Name);
        return members.Count < 2 ? []
            : [$"the log is NOT ARCHIVED while {string.Join(" or ", members[false])} is the primary: set archive_dir on all instances"];
    }

    /// <summary>Null when the instance does not answer: a backup does without its configuration rather than wait for it.</summary>
    private async Task<string?> AskAsync(string name, string? address, CancellationToken cancel)
    {
        using var limit = CancellationTokenSource.CreateLinkedTokenSource(cancel);
        limit.CancelAfter(ConfigurationLimit);
        try
        {
            return address is null ? null : new MsgPackReader((await here.Network.CallAsync(address, Procedure, new byte[] { 0x90 }, limit.Token)).Span).ReadString();
        }
        catch (Exception silent) when (silent is PeerException or OperationCanceledException && !cancel.IsCancellationRequested)
        {
            here.Log.LogWarning("the backup has no configuration of {Instance}: {Reason}", name, silent.Message);
            return null;
        }
    }

    /// <summary>This instance's, as YAML.</summary>
    public ReadOnlyMemory<byte> Tell()
    {
        var answer = new MsgPackWriter();
        answer.WriteString(ConfigYaml.Of(here.Config));
        return answer.WrittenMemory;
    }
}
