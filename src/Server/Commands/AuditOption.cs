using System.CommandLine;
using Microsoft.Extensions.Logging;

namespace Picodata.Server;

/// <summary><c>--audit</c> of commands that change or judge backups and directories without a server: what they do is in the audit log too.</summary>
internal static class AuditOption
{
    private static readonly Option<string?> Destination = new("--audit")
    {
        HelpName = "DEST",
        Description = "Audit log that records this command, as for `picodata run`: file:PATH, pipe:COMMAND or syslog: [default: from the configuration] [env: PICODATA_AUDIT_LOG]",
    };

    public static void AddTo(Command command) => command.Options.Add(Destination);

    /// <summary>Runs a command under the audit log. An exit code that is not 0 is a failure, but for that of a restore that was asked to do with less than all.</summary>
    /// <param name="name">As for <see cref="AuditedWork"/>.</param>
    /// <param name="configFile">The configuration that the command was given, or null for <c>./picodata.yaml</c> where there is one.</param>
    /// <param name="outcome">Filled in by the work: what the event at its end tells besides.</param>
    public static async Task<int> RunAsync(
        ParseResult parsed, string name, (string Name, string Value)[] about, Func<Task<int>> work, string? configFile = null, IEnumerable<(string Name, string Value)>? outcome = null)
    {
        ILogger log = new ErrorLines();
        InstanceConfig? config = Configured(configFile);
        string? destination = parsed.GetValue(Destination) ?? config?.Audit;
        await using AuditLog audit = AuditLog.Open(destination, log, TimeProvider.System, destination is null ? null : KeyOf(config, log));
        audit.Identify(0, DateTimeOffset.UtcNow.ToUnixTimeMilliseconds());
        int exitCode = 0;
        Shredder.Listener = what =>
        {
            audit.Tell(what);
            ShredQueue.WarnOfFailure(what, log);
        };
        try
        {
            return await AuditedWork.RunAsync(audit, name, Environment.UserName, about, async () =>
            {
                exitCode = await work();
                return exitCode is 0 or RestoreReport.Incomplete ? exitCode : throw new FailedException($"exit code {exitCode}");
            }, _ => [.. outcome ?? []]);
        }
        catch (FailedException)
        {
            return exitCode;
        }
        finally
        {
            Shredder.Finish();
        }
    }

    /// <summary>A configuration that cannot be read is no reason not to verify or restore a backup.</summary>
    private static InstanceConfig? Configured(string? configFile)
    {
        try
        {
            return new ConfigLoader().Load(new Dictionary<string, string>(), configFile, [], Environment.GetEnvironmentVariable, Directory.GetCurrentDirectory());
        }
        catch (ConfigException unreadable)
        {
            Console.Error.WriteLine($"picodata: cannot read the audit log setting from the configuration: {unreadable.Message}");
            return null;
        }
    }

    /// <summary>Nor is a key that cannot be read.</summary>
    private static byte[]? KeyOf(InstanceConfig? config, ILogger log)
    {
        try
        {
            return config?.AuditKeyFile is { } path ? AuditSeal.ReadKey(path) : null;
        }
        catch (ConfigException unreadable)
        {
            log.LogWarning("this command's audit events are written without the key: {Reason}", unreadable.Message);
            return null;
        }
    }

    /// <summary>The command has said itself what was wrong.</summary>
    private sealed class FailedException(string message) : Exception(message);

    /// <summary>What goes wrong with the audit log is said where the command says all else.</summary>
    private sealed class ErrorLines : ILogger
    {
        public IDisposable? BeginScope<TState>(TState state)
            where TState : notnull => null;

        public bool IsEnabled(LogLevel logLevel) => logLevel >= LogLevel.Warning;

        public void Log<TState>(LogLevel logLevel, EventId eventId, TState state, Exception? exception, Func<TState, Exception?, string> formatter)
        {
            if (IsEnabled(logLevel))
            {
                Console.Error.WriteLine($"picodata: {formatter(state, exception)}");
            }
        }
    }
}
