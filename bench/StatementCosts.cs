using System.Globalization;

namespace Picodata.Bench;

/// <summary>
/// What one prepared statement costs the server, from the socket to the answer: bytes allocated, and processor time in the program and in the kernel.
/// The bytes do not depend on the machine's noise. Writes are made in blocks, so that the disk has little part.
/// </summary>
internal sealed class StatementCosts(string root)
{
    private const int Clients = 4, Blocks = 500, InBlock = 100;

    private static readonly string[] Counters = ["dotnet_allocated_bytes_total", "tnt_cpu_user_time", "tnt_cpu_system_time"];

    private static readonly (string Name, string Sql, bool IsInBlock)[] Statements =
    [
        ("point read", "SELECT abalance FROM pgbench_accounts WHERE aid = :aid", false),
        ("point update", "UPDATE pgbench_accounts SET abalance = abalance + 1 WHERE aid = :aid", true),
        ("insert", "INSERT INTO pgbench_history (tid, bid, aid, delta, mtime) VALUES (1, 1, :aid, 1, CURRENT_TIMESTAMP)", true),
    ];

    private readonly int httpPort = Shell.FreePort();

    public void Run()
    {
        using SqlPeer ours = new PicodataPeer(root, httpPort);
        ours.Start();
        ours.PgBench("-i", "-q", "-s", "1");
        foreach ((string name, string sql, bool isInBlock) in Statements)
        {
            // each client has rows of its own
            string script = Path.Combine(root, "script"), many = string.Concat(Enumerable.Repeat($"\\set aid :client_id * 1000 + random(1, 1000)\n{sql};\n", InBlock));
            File.WriteAllText(script, isInBlock ? $"BEGIN;\n{many}END;\n" : many);
            string[] run = ["-n", "-c", $"{Clients}", "-M", "prepared", "-t", $"{Blocks}", "-f", script];
            ours.PgBench(run);
            ours.PgBench(run);
            double[] before = ReadCounters();
            ours.PgBench(run);
            double[] each = [.. ReadCounters().Zip(before, (now, then) => (now - then) / (Clients * Blocks * InBlock))];
            Console.WriteLine($"   {name,-14}{Ratios.Note($"{name}, bytes", each[0]),6:F0} bytes, "
                + $"{Ratios.Note($"{name}, µs in the program", each[1] * 1e6):F1} µs in the program, {Ratios.Note($"{name}, µs in the kernel", each[2] * 1e6):F1} µs in the kernel");
        }
    }

    private double[] ReadCounters()
    {
        using var client = new HttpClient(new SocketsHttpHandler { UseProxy = false });
        string[] lines = client.GetStringAsync($"http://127.0.0.1:{httpPort}/metrics").GetAwaiter().GetResult().Split('\n');
        return [.. Counters.Select(name => double.Parse(lines.First(line => line.StartsWith(name, StringComparison.Ordinal)).Split(' ')[^1], CultureInfo.InvariantCulture))];
    }
}
