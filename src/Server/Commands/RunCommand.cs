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
        ConfigKind.TextList => "PLACE,...",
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
