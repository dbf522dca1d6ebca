using System.CommandLine;
using System.Globalization;
using Picodata.Server;
using Picodata.Sql.Types;

CultureInfo.DefaultThreadCurrentCulture = CultureInfo.InvariantCulture;
if (!OperatingSystem.IsLinux())
{
    Console.Error.WriteLine("picodata: Picodata.NET runs on Linux only; use a container or a virtual machine");
    return 1;
}

FileRights.CloseAll();
ZoneDatabase.Current = new ZoneDatabase(new SystemZoneFiles());
return CommandEnd.HasEnoughFiles() ? await CommandEnd.RunAsync(() => Commands.RunAsync(args)) : 1;

/// <summary>All that the program can be told to do.</summary>
internal static class Commands
{
    public static RootCommand Create()
    {
        var root = new RootCommand("Picodata.NET: a distributed in-memory SQL database whose data survives");
        root.Subcommands.Add(RunCommand.Create());
        root.Subcommands.Add(AdminCommand.Create());
        root.Subcommands.Add(StatusCommand.Create());
        root.Subcommands.Add(ScrubCommand.Create());
        TopologyCommands.Create().ToList().ForEach(root.Subcommands.Add);
        root.Subcommands.Add(ExpelCommand.Create());
        root.Subcommands.Add(RecoverCommand.Create());
        root.Subcommands.Add(SettleCommand.Create());
        root.Subcommands.Add(ConfigCommand.Create());
        root.Subcommands.Add(InspectCommand.Create());
        root.Subcommands.Add(AuditCommand.Create());
        root.Subcommands.Add(BackupCommand.Create());
        root.Subcommands.Add(RestoreCommand.Create());
        root.Subcommands.Add(StandbyCommand.Create());
        root.Subcommands.Add(IntegrityCommand.Create());
        root.Subcommands.Add(PluginCommand.Create());
        root.Subcommands.Add(ShredCommand.Create());
        root.Subcommands.Add(DemoCommand.Create());
        if (root.Options.FirstOrDefault(option => option is VersionOption) is { } version)
        {
            version.Aliases.Add("-V");
        }

        return root;
    }

    public static Task<int> RunAsync(string[] args)
    {
        ForgetEmptyVariables();
        Picodata.Storage.IcuLibrary.FileName = Environment.GetEnvironmentVariable("PICODATA_ICU_LIBRARY");
        RootCommand root = Create();
        ParseResult parsed;
        try
        {
            parsed = root.Parse(args is ["help", .. var command] ? [.. command, "--help"] : args);
        }
        catch (InvalidOperationException unreadable)
        {
            throw new ConfigException(unreadable.Message); // a check has asked for the value of an option that has none
        }

        return CommandLineErrors.Describe(parsed) is { } wrong ? throw new ConfigException(wrong) : parsed.InvokeAsync(new InvocationConfiguration { EnableDefaultExceptionHandler = false, ProcessTerminationTimeout = null });
    }

    /// <summary>Templates of containers make an empty variable of one that has no value.</summary>
    private static void ForgetEmptyVariables()
    {
        foreach (string name in Environment.GetEnvironmentVariables().Keys)
        {
            if (name.StartsWith("PICODATA_", StringComparison.Ordinal) && string.IsNullOrWhiteSpace(Environment.GetEnvironmentVariable(name)))
            {
                Environment.SetEnvironmentVariable(name, null);
            }
        }
    }
}
