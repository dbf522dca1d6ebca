using System.Diagnostics;
using Picodata.Peers;

namespace Picodata.EndToEnd.Plugins;

/// <summary>Debian's redis-server on loopback, which syncs its log before each reply. It has the tests' password.</summary>
internal sealed class RedisServer(Process process, int port) : IDisposable
{
    public int Port => port;

    public static async Task<RedisServer> StartAsync(string program, string directory)
    {
        int port = Ports.Next();
        string[] arguments =
        [
            "--port", $"{port}", "--bind", "127.0.0.1", "--dir", Directory.CreateDirectory(directory).FullName, "--logfile", "log",
            "--appendonly", "yes", "--appendfsync", "always", "--save", "", "--requirepass", InstanceProcess.AdminPassword,
        ];
        var server = new RedisServer(Process.Start(program, arguments), port);
        string log = Path.Combine(directory, "log");
        await Poll.UntilAsync(() => File.Exists(log) && File.ReadAllText(log).Contains("Ready to accept"), "redis-server is ready");
        return server;
    }

    public void Dispose()
    {
        process.Kill();
        process.WaitForExit();
        process.Dispose();
    }
}
