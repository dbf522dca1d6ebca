using System.CommandLine;
using Picodata.Cluster;

namespace Picodata.Server;

/// <summary><c>picodata expel INSTANCE</c>: takes an instance out of the cluster for ever.</summary>
internal static class ExpelCommand
{
    public static Command Create()
    {
        var command = new Command("expel", "Remove an instance from the cluster permanently");
        var instance = new Argument<string>("INSTANCE") { Description = "Name or UUID of the instance, as `picodata status` shows it" };
        var force = new Option<bool>("--force", "-f") { Description = "Expel the instance even if it is online or the primary of its replicaset" };
        command.Arguments.Add(instance);
        command.Options.Add(force);
        var peer = new PeerOptions(command, "--password-file", "PICODATA_PASSWORD_FILE", 60);
        command.SetAction(async (parsed, cancel) =>
        {
            PeerReach reach = peer.Reach(parsed);
            string named = parsed.GetValue(instance)!;
            bool isUuid = Guid.TryParse(named, out Guid uuid);
            uuid = isUuid ? uuid : UuidOf((await ClusterSession.SeeAsync(reach, cancel)).Model, named);
            try
            {
                await reach.CallFirstAsync(ExpelDesk.Procedure, new ExpelRequest(Guid.Empty, uuid, parsed.GetValue(force), reach.Limit).Encode(), cancel);
            }
            catch (ConfigException refused) when (!parsed.GetValue(force) && refused.Message.Contains("attempt to expel", StringComparison.Ordinal))
            {
                string delay = refused.Message.Contains("is not Offline", StringComparison.Ordinal)
                    ? "\nan instance that has died becomes Offline after governor_auto_offline_timeout (30 s by default)"
                    : "";
                throw new ConfigException($"{refused.Message}{delay}\nrerun with --force if you still want to expel the instance");
            }

            Console.Out.WriteLine($"instance {(isUuid ? $"{uuid:D}" : named)} is expelled");
            return 0;
        });
        return command;
    }

    private static Guid UuidOf(ClusterModel model, string name) => model.Instances.GetValueOrDefault(name)?.Uuid
        ?? throw new ConfigException($"the cluster has no instance '{name}'; `picodata status` lists names and UUIDs");
}
