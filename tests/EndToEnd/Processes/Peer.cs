using System.Diagnostics;
using Picodata.Peers;
using Xunit;

namespace Picodata.EndToEnd;

/// <summary>Runs programs: the product's own and those that tests compare with.</summary>
internal static class Peer
{
    /// <inheritdoc cref="PeerProgram.Require"/>
    public static string Require(string program) => PeerProgram.Require(program);

    /// <summary>Runs a program to its end.</summary>
    public static async Task<(int ExitCode, string Output, string Errors)> RunAsync(
        string program, IEnumerable<string> arguments, IReadOnlyDictionary<string, string>? environment = null, string? input = null)
    {
        var start = new ProcessStartInfo(program, arguments)
        {
            RedirectStandardOutput = true,
            RedirectStandardError = true,
            RedirectStandardInput = true,
        };
        InstanceProcess.HideCredentials(start);
        if (program == "dotnet")
        {
            // The compiler is faster when the runtime does not profile it.
            start.Environment["DOTNET_TieredPGO"] = "0";
        }

        foreach ((string name, string value) in environment ?? new Dictionary<string, string>())
        {
            start.Environment[name] = value;
        }

        using Process process = Process.Start(start)!;
        Task<string> output = process.StandardOutput.ReadToEndAsync();
        Task<string> errors = process.StandardError.ReadToEndAsync();
        if (input is not null)
        {
            await process.StandardInput.WriteAsync(input);
        }

        process.StandardInput.Close();
        await process.WaitForExitAsync();
        return (process.ExitCode, await output, await errors);
    }

    /// <summary>Runs a command of the product, which must end with the expected exit code; gives its output and errors.</summary>
    public static async Task<string> PicodataAsync(int expected, params string[] arguments)
    {
        (int exitCode, string output, string errors) = await RunAsync(InstanceProcess.Program, arguments);
        Assert.True(exitCode == expected, $"{string.Join(' ', arguments)} ended with {exitCode}: {output}{errors}");
        return output + errors;
    }

    /// <summary>Runs psql against an instance; gives exit code, output and errors.</summary>
    public static Task<(int ExitCode, string Output, string Errors)> PsqlAsync(InstanceProcess instance, string sql, params string[] flags) =>
        RunAsync(
            Require("psql"),
            ["-X", "-h", "127.0.0.1", "-p", instance.PgPort.ToString(), "-U", "admin", "-d", "postgres", "-v", "ON_ERROR_STOP=1", .. flags, "-f", "-"],
            new Dictionary<string, string> { ["PGPASSWORD"] = InstanceProcess.AdminPassword },
            sql);
}
