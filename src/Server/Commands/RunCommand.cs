using System.CommandLine;

namespace Picodata.Server;

/// <summary><c>picodata run</c>: starts an instance and serves until SIGTERM or SIGINT.</summary>
internal static class RunCommand
{
    public static Command Create()
    {
        var command = new Command("run", "Start an instance");
        var values = new List<(ConfigParameter Parameter, Option<string?> Option)>();
        foreach (ConfigParameter parameter in ConfigParameter.All.Where(parameter => parameter.Flags.Length > 0))
        {
            foreach (string flag in parameter.Flags)
            {
                bool documented = flag == parameter.Flags[0];
                var option = new Option<string?>(flag)
                {
                    Description = documented ? Describe(parameter) : $"Older spelling of {parameter.Flags[0]}",
                    HelpName = HelpName(parameter.Kind),
                    Hidden = !documented,
                    Arity = parameter.Kind == ConfigKind.Bool ? ArgumentArity.ZeroOrOne : ArgumentArity.ExactlyOne,
                };
                command.Options.Add(option);
                values.Add((parameter, option));
            }
        }

        var config = new Option<string?>("--config") { HelpName = "PATH", Description = "Configuration file (default: ./picodata.yaml if it exists) [env: PICODATA_CONFIG_FILE]" };
        var items = new Option<string[]>("--config-parameter", "-c") { HelpName = "KEY=VALUE", Description = "KEY=VALUE, overrides everything else; may be repeated [env: PICODATA_CONFIG_PARAMETERS]" };
        var force = new Option<bool>("--force-recovery") { Description = "Start even if files are damaged: skip and list every damaged part [env: PICODATA_UNSAFE_FORCE_RECOVERY]" };
        var toGap = new Option<bool>("--recover-to-gap") { Description = "If a log file is missing, start with the state before the gap instead of refusing" };
        var rescue = new Option<string?>("--rescue")
        {
            HelpName = "CLUSTER_UUID",
            Arity = ArgumentArity.ZeroOrOne,
            Description = "Start a new cluster from this instance alone, with the rows that it holds. Use it when the rest of the cluster is permanently lost, or to run a copy of a directory on its own. "
                + "All other instances are fenced off permanently. If the instance was not in sync, give the UUID of the lost cluster",
        };
        var moved = new Option<bool>("--new-address") { Description = "The instance has moved permanently: replace its addresses in the cluster with the ones that it now advertises" };
        command.Options.Add(rescue);
        command.Options.Add(moved);
        command.Options.Add(config);
        command.Options.Add(items);
        command.Options.Add(force);
        command.Options.Add(toGap);
        command.SetAction((parsed, cancel) =>
        {
            var arguments = new Dictionary<string, string>(StringComparer.Ordinal);
            foreach ((ConfigParameter parameter, Option<string?> option) in values)
            {
                if (parsed.GetResult(option) is not null)
                {
                    arguments[parameter.Path] = parsed.GetValue(option) ?? "true";
                }
            }

            var loader = new ConfigLoader { Inherit = directory => new DirectoryConfig(new RealFileSystem(), directory).Read() };
            InstanceConfig loaded = loader.Load(
                arguments, parsed.GetValue(config), parsed.GetValue(items) ?? [], Environment.GetEnvironmentVariable, Directory.GetCurrentDirectory());
            bool forced = parsed.GetValue(force) || Environment.GetEnvironmentVariable("PICODATA_UNSAFE_FORCE_RECOVERY") == "true";
            var choice = new RecoveryChoice(forced, parsed.GetValue(toGap))
            {
                Rescue = parsed.GetResult(rescue) is null ? null : RescueOrder.Parse(parsed.GetValue(rescue)),
                HasMoved = parsed.GetValue(moved),
            };
            return InstanceHost.RunAsync(loaded, loader.Warnings, choice, cancel);
        });
        return command;
    }

    public static string HelpName(ConfigKind kind) => kind switch
    {
        ConfigKind.Address => "HOST:PORT",
        ConfigKind.AddressList => "HOST:PORT,...",
        ConfigKind.Byte or ConfigKind.Unsigned => "N",
        ConfigKind.FailureDomain => "KEY=VALUE,...",
        ConfigKind.LogLevel => "LEVEL",
        _ => kind.ToString().ToUpperInvariant(),
    };

    private static string Describe(ConfigParameter parameter) =>
        parameter.Help
        + (string.IsNullOrEmpty(parameter.Default) ? "" : $" [default: {parameter.Default}]")
        + (parameter.Environment.Length == 0 ? "" : $" [env: {parameter.Environment[0]}]");
}

/// <param name="Force">Skip damaged parts, listing each.</param>
/// <param name="ToGap">Stop at a hole in the chain of logs.</param>
internal sealed record RecoveryChoice(bool Force, bool ToGap)
{
    /// <summary>The order to begin a new cluster on this directory alone, or null.</summary>
    public RescueOrder? Rescue { get; init; }

    /// <summary>The addresses that are configured replace those that the cluster knows.</summary>
    public bool HasMoved { get; init; }

    /// <summary>iproto address of the instance that has begun a new cluster: the one here gives up vote and rows, and joins it. Null: no such order.</summary>
    public string? Follow { get; init; }

    /// <summary>iproto address at which the cluster has begun anew, for an instance that goes over with its rows. Its old catalog may not know that address.</summary>
    public string? Successor { get; init; }

    /// <summary>The order to take the rows back to a mark before anything else, or null.</summary>
    public RewindChoice? Rewind { get; init; }

    /// <summary>The process has run at its addresses already. A copy that was let in at new ones keeps them when it begins anew.</summary>
    public bool KeepsAddresses { get; init; }
}

/// <summary>The operator's order <c>--rescue</c>, or that of <c>picodata recover</c>.</summary>
/// <param name="Cluster">UUID of the cluster that is given up, or null when the order names none.</param>
/// <param name="IsChecked">The instance has found that no majority answers, just before: what others believe of a leader does not count.</param>
internal sealed record RescueOrder(Guid? Cluster, bool IsChecked = false)
{
    /// <summary>Instances that come along with their rows.</summary>
    public IReadOnlyList<string> Kept { get; init; } = [];

    /// <summary>Their directories, see <see cref="RescueRules.PlaceOf"/>; empty: not known.</summary>
    public IReadOnlyList<string> Places { get; init; } = [];

    public static RescueOrder Parse(string? text) =>
        string.IsNullOrEmpty(text) ? new RescueOrder((Guid?)null)
        : Guid.TryParse(text, out Guid cluster) ? new RescueOrder(cluster)
        : throw new ConfigException($"--rescue={text}: that is not the UUID of a cluster");
}
