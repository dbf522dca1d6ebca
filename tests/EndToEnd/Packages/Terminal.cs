using System.Diagnostics;
using System.Text;
using Picodata.Peers;
using Xunit;

namespace Picodata.EndToEnd.Packages;

/// <summary>A shell in some place: a folder, a network namespace, a booted machine, a container. Ends what it has started.</summary>
/// <param name="way">The command that leads there; <c>bash -c LINE</c> is put behind it.</param>
internal sealed class Terminal(params string[] way) : IDisposable
{
    public const string Manual = "docs/start/install.md";

    private static readonly TimeSpan CommandLimit = TimeSpan.FromMinutes(30), WaitLimit = TimeSpan.FromMinutes(5);

    private readonly List<Process> started = [];
    private readonly StringBuilder told = new();

    /// <summary>A shell of this machine in a folder, with the programs that <c>.ci/install-packaging</c> has installed.</summary>
    /// <param name="variables">As <c>NAME=VALUE</c>.</param>
    public static Terminal In(string folder, NetworkPlace? place = null, params string[] variables)
    {
        string[] network = place is null ? [] : ["ip", "netns", "exec", place.Namespace];
        string path = $"PATH={Environment.GetEnvironmentVariable("PATH")}";
        return new Terminal([.. network, "env", "-C", folder, $"{path}:{BuiltPackages.Tools}/conda/bin:{BuiltPackages.Tools}/node_modules/.bin", "LC_ALL=C.UTF-8", .. variables]);
    }

    /// <summary>Exit code, and output followed by errors.</summary>
    public async Task<(int ExitCode, string Said)> TryAsync(string line)
    {
        (int exitCode, string output, string errors) = await Peer.RunAsync(way[0], Arguments(line)).WaitAsync(CommandLimit);
        return (exitCode, (output + errors).Trim());
    }

    /// <summary>Runs a line that must succeed, and gives what it has said.</summary>
    public async Task<string> RunAsync(string line)
    {
        (int exitCode, string said) = await TryAsync(line);
        Assert.True(exitCode == 0, $"`{line}` ended with {exitCode}: {said}\n{Told()}");
        return said;
    }

    /// <summary>Runs a line that must fail, and gives what it has said.</summary>
    public async Task<string> RefusedAsync(string line)
    {
        (int exitCode, string said) = await TryAsync(line);
        Assert.True(exitCode != 0, $"`{line}` succeeded: {said}");
        return said;
    }

    /// <summary>Repeats a line until it succeeds. Gives up when the newest process of <see cref="Start"/> has ended.</summary>
    public async Task<string> UntilAsync(string line, TimeSpan? limit = null)
    {
        (int exitCode, string said) = (0, "");
        await Poll.TryUntilAsync(
            async () =>
            {
                (exitCode, said) = await TryAsync(line);
                return exitCode == 0 || started is [.., { HasExited: true }];
            },
            (limit ?? WaitLimit).TotalSeconds,
            pauseMs: 500);
        Assert.True(exitCode == 0, $"`{line}` still ends with {exitCode}: {said}\n{Told()}");
        return said;
    }

    /// <summary>Runs a line in the background. What it says is shown when something fails.</summary>
    public Process Start(string line)
    {
        var start = new ProcessStartInfo(way[0], Arguments(line))
        {
            RedirectStandardOutput = true,
            RedirectStandardError = true,
        };
        InstanceProcess.HideCredentials(start);
        Process process = Process.Start(start)!;
        started.Add(process);
        process.OutputDataReceived += Note;
        process.ErrorDataReceived += Note;
        process.BeginOutputReadLine();
        process.BeginErrorReadLine();
        return process;
    }

    /// <summary>Types the commands under a heading of the manual, and gives all that they have said. <c>picodata run</c> gets a terminal of its own, and what follows waits for it.</summary>
    /// <param name="adapt">Changes a command where this place lacks something.</param>
    public async Task<string> TypeAsync(string heading, Func<string, string>? adapt = null)
    {
        var said = new StringBuilder();
        bool isStarting = false;
        foreach (string line in ManualPage.Read(Manual).Under(heading).Select(adapt ?? (line => line)))
        {
            if (line.Contains("picodata run ", StringComparison.Ordinal))
            {
                Start(line);
                isStarting = true;
            }
            else
            {
                said.AppendLine(await (isStarting ? UntilAsync(line) : RunAsync(line)));
            }
        }

        return said.ToString();
    }

    /// <summary>A word that the shell takes as it is.</summary>
    public static string Quote(string word) => $"'{word.Replace("'", "'\\''", StringComparison.Ordinal)}'";

    public void Dispose()
    {
        foreach (Process process in started)
        {
            process.Kill(entireProcessTree: true);
            process.WaitForExit(WaitLimit);
            process.Dispose();
        }

        started.Clear();
    }

    private string[] Arguments(string line) => [.. way[1..], "bash", "-o", "pipefail", "-ec", line];

    private void Note(object sender, DataReceivedEventArgs line)
    {
        lock (told)
        {
            told.AppendLine(line.Data);
        }
    }

    private string Told()
    {
        lock (told)
        {
            return string.Join('\n', told.ToString().Split('\n').TakeLast(40));
        }
    }
}
