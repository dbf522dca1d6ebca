using System.CommandLine;
using Spectre.Console;

namespace Picodata.Server;

/// <summary><c>picodata demo</c>: the promises, before the eyes of a new user, on loopback.</summary>
internal static class DemoCommand
{
    public static Command Create()
    {
        var command = new Command("demo", "Demonstrate the guarantees under load: kill -9, hot copy, backup, damage detection, undoing a mistake, loss of a failure domain, point-in-time restore of a sharded cluster; exit code 1 if data is lost");
        var directory = new Option<string?>("--working-directory") { Description = "New or empty directory for the demo's instances (default: a temporary directory, removed afterwards)" };
        var seconds = new Option<int>("--seconds") { Description = "Length of each phase under load", DefaultValueFactory = _ => 4 };
        var writers = new Option<int>("--writers") { Description = "Concurrent writers", DefaultValueFactory = _ => 8 };
        command.Options.Add(directory);
        command.Options.Add(seconds);
        command.Options.Add(writers);
        foreach (Option<int> count in new[] { seconds, writers })
        {
            count.Validators.Add(result =>
            {
                if (result.GetValueOrDefault<int>() < 1)
                {
                    result.AddError($"{count.Name} must be at least 1");
                }
            });
        }

        command.SetAction(async (parsed, cancel) =>
        {
            string? given = parsed.GetValue(directory);
            if (given is not null && Directory.Exists(given) && Directory.EnumerateFileSystemEntries(given).Any())
            {
                throw new ConfigException($"'{given}' is not empty: the demo needs a new or empty directory");
            }

            string root = Path.GetFullPath(given ?? TemporaryFolder.Make("pico-demo-"));
            using var stop = new StopSignal(cancel);
            try
            {
                var demo = new Demo(root, TimeSpan.FromSeconds(parsed.GetValue(seconds)), parsed.GetValue(writers), AnsiConsole.Console);
                return await demo.RunAsync(stop.Token) ? 0 : 1;
            }
            catch (OperationCanceledException)
            {
                Console.Error.WriteLine("picodata: the demo was interrupted, so it has no result");
                return 130;
            }
            finally
            {
                if (given is null)
                {
                    Directory.Delete(root, recursive: true);
                }
            }
        });
        return command;
    }
}
