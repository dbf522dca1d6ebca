using System.Collections.Concurrent;
using System.Diagnostics;
using System.Net;
using System.Net.Sockets;
using System.Security.Cryptography;
using Npgsql;

namespace Picodata.Plugins.Testing;

/// <summary>
/// A real instance in a temporary directory, on free loopback ports, with one plugin installed, migrated and enabled.
/// Disposing of it ends the process and removes the directory.
/// </summary>
public sealed class PluginTestHost : IAsyncDisposable
{
    private static readonly TimeSpan StartPause = TimeSpan.FromMilliseconds(50);

    private readonly DirectoryInfo directory = Directory.CreateTempSubdirectory("picodata-plugin-");
    private readonly ConcurrentQueue<string> log = [];
    private readonly PluginTestOptions options;
    private readonly int[] ports;
    private Process? process;

    private PluginTestHost(PluginTestOptions options)
    {
        (this.options, ports) = (options, FreePorts(3 + options.Listeners.Count));
        Http = new HttpClient { BaseAddress = new Uri($"http://127.0.0.1:{ports[2]}/plugins/{options.Name}/") };
        Database = NpgsqlDataSource.Create($"Host=127.0.0.1;Port={ports[1]};Username=admin;Password={AdminPassword};Database=postgres");
    }

    /// <summary>A random password.</summary>
    public string AdminPassword { get; } = $"Aa1{RandomNumberGenerator.GetHexString(24)}";

    /// <summary>Its base address is that of the plugin's routes, so give it paths without a leading slash.</summary>
    public HttpClient Http { get; }

    /// <summary>Connects as admin.</summary>
    public NpgsqlDataSource Database { get; }

    /// <summary>What the instance has logged so far.</summary>
    public string Log => string.Join('\n', log);

    /// <summary>Starts the instance, and assigns all services of the plugin to its tier.</summary>
    /// <exception cref="InvalidOperationException">The instance or the plugin did not start. The message has the log.</exception>
    public static async Task<PluginTestHost> StartAsync(PluginTestOptions options, CancellationToken cancellationToken = default)
    {
        var host = new PluginTestHost(options);
        try
        {
            host.Launch();
            await host.WaitUntilReadyAsync(cancellationToken);
            await host.InstallAsync(cancellationToken);
            return host;
        }
        catch (Exception failed)
        {
            await host.DisposeAsync();
            cancellationToken.ThrowIfCancellationRequested();
            throw new InvalidOperationException(
                $"plugin {options.Name} did not start in `{options.Program}`: {failed.Message}\n{host.Log}", failed);
        }
    }

    /// <summary>The address of a service in <see cref="PluginTestOptions.Listeners"/>.</summary>
    public IPEndPoint ListenerOf(string service) => new(
        IPAddress.Loopback,
        options.Listeners.ToList().IndexOf(service) is >= 0 and var index
            ? ports[3 + index]
            : throw new ArgumentException($"{service} is not among the listeners", nameof(service)));

    /// <summary>Runs a statement as admin, and returns its first value, or null.</summary>
    public async Task<object?> ExecuteAsync(string sql, CancellationToken cancellationToken = default)
    {
        await using NpgsqlCommand command = Database.CreateCommand(sql);
        return await command.ExecuteScalarAsync(cancellationToken);
    }

    /// <inheritdoc/>
    public async ValueTask DisposeAsync()
    {
        Http.Dispose();
        await Database.DisposeAsync();
        if (process is not null)
        {
            process.Kill(entireProcessTree: true);
            await process.WaitForExitAsync();
            process.Dispose();
        }

        directory.Delete(recursive: true);
    }

    private static int[] FreePorts(int count)
    {
        TcpListener[] listeners = [.. Enumerable.Range(0, count).Select(_ => new TcpListener(IPAddress.Loopback, 0))];
        Array.ForEach(listeners, listener => listener.Start());
        int[] free = Array.ConvertAll(listeners, listener => ((IPEndPoint)listener.LocalEndpoint).Port);
        Array.ForEach(listeners, listener => listener.Dispose());
        return free;
    }

    private void Launch()
    {
        DirectoryInfo share = directory.CreateSubdirectory("share");
        Directory.CreateSymbolicLink(
            Path.Combine(share.CreateSubdirectory(options.Name).FullName, options.Version), Path.GetFullPath(options.Folder));
        string[] arguments =
        [
            "run", "--instance-dir", "data", "--share-dir", share.FullName, "--iproto-listen", $"127.0.0.1:{ports[0]}",
            "--pg-listen", $"127.0.0.1:{ports[1]}", "--http-listen", $"127.0.0.1:{ports[2]}",
            .. options.Listeners.SelectMany(service =>
                new[] { "-c", $"instance.plugin.{options.Name}.service.{service}.listener.listen={ListenerOf(service)}" }),
        ];
        var start =
            new ProcessStartInfo(options.Program, arguments) { WorkingDirectory = directory.FullName, RedirectStandardError = true };

        // The developer's own variables could make the instance join a real cluster.
        Array.ForEach(
            [.. start.Environment.Keys.Where(name => name.StartsWith("PICODATA_", StringComparison.Ordinal))],
            name => start.Environment.Remove(name));
        start.Environment["PICODATA_ADMIN_PASSWORD"] = AdminPassword;
        start.Environment["AWS_EC2_METADATA_DISABLED"] = "true";
        process = Process.Start(start)!;
        process.ErrorDataReceived += (_, line) => log.Enqueue(line.Data ?? "");
        process.BeginErrorReadLine();
    }

    private async Task WaitUntilReadyAsync(CancellationToken cancel)
    {
        while (true)
        {
            try
            {
                await ExecuteAsync("SELECT 1", cancel);
                return;
            }
            catch (NpgsqlException) when (!process!.HasExited)
            {
                await Task.Delay(StartPause, cancel);
            }
        }
    }

    private async Task InstallAsync(CancellationToken cancel)
    {
        string plugin = $"PLUGIN \"{options.Name}\"", version = options.Version;
        await ExecuteAsync($"CREATE {plugin} {version}", cancel);
        if (options.Settings.Count > 0)
        {
            IEnumerable<string> pairs = options.Settings.Select(setting =>
                $"\"{string.Join("\".\"", setting.Key.Split('.', 2))}\" = '{setting.Value.Replace("'", "''", StringComparison.Ordinal)}'");
            await ExecuteAsync($"ALTER {plugin} {version} SET {string.Join(", ", pairs)}", cancel);
        }

        await ExecuteAsync($"ALTER {plugin} MIGRATE TO {version}", cancel);
        foreach (string service in await ExecuteAsync("SELECT array_agg(name) FROM _pico_service", cancel) as string[] ?? [])
        {
            await ExecuteAsync($"ALTER {plugin} {version} ADD SERVICE \"{service}\" TO TIER \"default\"", cancel);
        }

        await ExecuteAsync($"ALTER {plugin} {version} ENABLE", cancel);
    }
}
