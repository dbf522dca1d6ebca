using System.CommandLine;
using static Picodata.Server.RestoreOptions;

namespace Picodata.Server;

/// <summary>
/// <c>picodata restore</c>: declares the options, and passes on to the command that they choose. That is a restore into a directory,
/// or one into a running cluster (<c>--rows</c>, <c>--table</c>, <c>--schema</c>, <c>--database</c>).
/// </summary>
internal static class RestoreCommand
{
    public static Command Create()
    {
        var command = new Command("restore", "Restore a backup, or a point in time after it, into an instance's directory to start a new cluster; or restore tables, schemas or a database into a running cluster");
        foreach (Option option in All)
        {
            command.Options.Add(option);
        }

        command.Options.Add(ClusterOption.One);
        BackupKeyOptions.AddTo(command);
        BucketOptions.AddTo(command);
        AuditOption.AddTo(command);
        var peer = new PeerOptions(command, "--service-password-file", "PICODATA_SERVICE_PASSWORD_FILE", 20);
        command.SetAction((parsed, cancel) =>
        {
            if (parsed.GetValue(Source) is null && !parsed.GetValue(Undo))
            {
                throw new ConfigException("specify the backup: --path BACKUP");
            }

            var outcome = new List<(string, string)>();
            Func<Task<int>> run = parsed.GetValue(Rows) ? () => RestoreRowsCommand.RunAsync(parsed, peer, cancel)
                : FirstGiven(parsed, OfObjects) is null ? () => RestoreDirectoryCommand.RunAsync(parsed, outcome, cancel)
                : () => RestoreObjectsCommand.RunAsync(parsed, peer, cancel);
            return parsed.GetValue(Plan) ? run() : AuditOption.RunAsync(parsed, "restore", About(parsed), run, parsed.GetValue(ConfigFile), outcome);
        });
        return command;
    }

    /// <summary>What the audit log tells of a restore: all that was said of where from, to which moment, and where to.</summary>
    private static (string Name, string Value)[] About(ParseResult parsed) =>
    [
        .. All.Prepend(ClusterOption.One)
            .Select(option => parsed.GetResult(option)).OfType<System.CommandLine.Parsing.OptionResult>().Where(said => !said.Implicit)
            .Select(said => (said.Option.Name.TrimStart('-').Replace('-', '_'), string.Join(", ", said.Tokens.Select(token => token.Value)))),
    ];
}
