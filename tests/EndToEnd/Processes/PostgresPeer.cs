using System.Diagnostics;
using Npgsql;

namespace Picodata.EndToEnd;

/// <summary>A PostgreSQL of the test's own, on a socket in a temporary folder. Its superuser and its database are called admin.</summary>
internal sealed class PostgresPeer : IAsyncDisposable
{
    private readonly string folder = Directory.CreateTempSubdirectory("picodata-pg-").FullName;
    private readonly string programs;

    private PostgresPeer(string programs) => this.programs = programs;

    public string ConnectionString => $"Host={folder};Username=admin;Database=admin;Pooling=false;Command Timeout=60";

    public string Socket => Path.Combine(folder, ".s.PGSQL.5432");

    /// <param name="initdb">Path of that program; the others are beside it.</param>
    public static async Task<PostgresPeer> StartAsync(string initdb)
    {
        var peer = new PostgresPeer(Path.GetDirectoryName(initdb)!);
        string folder = peer.folder;
        if (!OperatingSystem.IsWindows())
        {
            File.SetUnixFileMode(folder, (UnixFileMode)0b111_111_111);
        }

        await peer.RunAsync("initdb", "-D", folder + "/data", "-U", "admin", "--locale=C", "-E", "UTF8", "-N");
        await peer.RunAsync(
            "pg_ctl", "-D", folder + "/data", "-l", folder + "/log", "-w", "-s",
            "-o", $"-k {folder} -p 5432 -c listen_addresses= -c fsync=off -c timezone=UTC -c jit=off", "start");
        await using var source = NpgsqlDataSource.Create(peer.ConnectionString + ";Database=postgres");
        await using NpgsqlCommand create = source.CreateCommand("CREATE DATABASE admin");
        await create.ExecuteNonQueryAsync();
        return peer;
    }

    public async ValueTask DisposeAsync()
    {
        await RunAsync("pg_ctl", "-D", folder + "/data", "-m", "immediate", "-w", "-s", "stop");
        Directory.Delete(folder, recursive: true);
    }

    /// <summary>PostgreSQL's programs refuse to run as root. Their output goes to a file, because the server keeps it open.</summary>
    private async Task RunAsync(string program, params string[] arguments)
    {
        string output = Path.Combine(folder, "output");
        string line = string.Join(' ', arguments.Prepend(Path.Combine(programs, program)).Select(word => $"'{word}'")) + $" >'{output}' 2>&1";
        using Process process = Environment.UserName == "root"
            ? Process.Start("runuser", ["-u", "postgres", "--", "/bin/sh", "-c", line])
            : Process.Start("/bin/sh", ["-c", line]);
        await process.WaitForExitAsync();
        if (process.ExitCode != 0)
        {
            throw new IOException($"{program} ended with {process.ExitCode}: {await File.ReadAllTextAsync(output)}");
        }
    }
}
