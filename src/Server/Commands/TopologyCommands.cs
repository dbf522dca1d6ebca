using System.CommandLine;

namespace Picodata.Server;

/// <summary><c>picodata switchover</c>, <c>replication-factor</c> and <c>drain</c> (docs/operate/cluster.md).</summary>
internal static class TopologyCommands
{
    public static IEnumerable<Command> Create()
    {
        var instance = new Argument<string>("INSTANCE") { Description = "Name of the new primary, as `picodata status` shows it" };
        yield return Complete(
            new Command("switchover", "Make an instance the primary of its replicaset, without losing a commit") { instance },
            defaultSeconds: 60, parsed => new Switchover(parsed.GetValue(instance)!));

        var factor = new Argument<int>("FACTOR") { Description = "Number of instances in each replicaset" };
        var tier = new Option<string?>("--tier") { HelpName = "NAME", Description = "The tier to change [default: the default tier]" };
        yield return Complete(
            new Command("replication-factor", "Set the replication factor of a tier, and wait for the new replicas") { factor, tier },
            defaultSeconds: 600, parsed => new FactorChange(parsed.GetValue(tier), parsed.GetValue(factor)));

        var replicaset = new Argument<string>("REPLICASET") { Description = "Name of the replicaset, as `picodata status` shows it" };
        yield return Complete(
            new Command("drain", "Move all buckets of a replicaset to the others") { replicaset },
            defaultSeconds: 3600, parsed => new Drain(parsed.GetValue(replicaset)!));
    }

    private static Command Complete(Command command, double defaultSeconds, Func<ParseResult, TopologyChange> change)
    {
        var noWait = new Option<bool>("--no-wait") { Description = "Return once the change is recorded, and print what is left to do" };
        command.Options.Add(noWait);
        var peer = new PeerOptions(command, "--service-password-file", "PICODATA_SERVICE_PASSWORD_FILE", defaultSeconds);
        command.SetAction(async (parsed, cancel) =>
        {
            var run = new TopologyRun(change(parsed), peer.Reach(parsed), Console.Out);
            using var stop = new StopSignal(cancel);
            try
            {
                await run.RunAsync(waits: !parsed.GetValue(noWait), stop.Token);
                return 0;
            }
            catch (OperationCanceledException) when (stop.Token.IsCancellationRequested)
            {
                throw new InterruptedException(
                    run.HasAsked ? "the change continues in the cluster; run the command again to wait" : "nothing was changed");
            }
        });
        return command;
    }
}
