using System.Globalization;
using System.Text.RegularExpressions;

namespace Picodata.Bench;

/// <summary>pgbench -S, -N and TPC-B-like against both servers in turn; the ratio of transactions a second.</summary>
/// <param name="against">Another build's server, which takes the place of PostgreSQL.</param>
internal sealed partial class PgBenchRuns(string root, int seconds, string? against)
{
    private const int Scale = 10, Rounds = 5;

    public void Run()
    {
        using SqlPeer ours = new PicodataPeer(root);
        using SqlPeer theirs = against is null ? new PostgresPeer(root) : new PicodataPeer(root) { Server = against };
        foreach (SqlPeer peer in new[] { ours, theirs })
        {
            peer.Start();
            peer.PgBench("-i", "-q", "-s", Scale.ToString(CultureInfo.InvariantCulture));
        }

        Warm(ours, seconds);
        if (against is not null)
        {
            Warm(theirs, seconds);
        }

        foreach ((int clients, string mode) in new[] { (8, "simple"), (8, "extended"), (8, "prepared"), (1, "simple"), (1, "prepared") })
        {
            foreach ((string name, string[] flags) in new (string, string[])[] { ("-S", ["-S"]), ("-N", ["-N"]), ("TPC-B-like", []) })
            {
                string title = $"{name} {mode}, {(clients == 1 ? "one client" : $"{clients} clients")}";
                Race(title, ours, theirs, peer => Tps(peer, clients, Math.Max(1, seconds / 4), mode, flags));
            }
        }
    }

    /// <summary>Prints the median ratio of <see cref="Rounds"/> pairs of runs.</summary>
    private void Race(string title, SqlPeer ours, SqlPeer theirs, Func<SqlPeer, double> run)
    {
        (double Ours, double Theirs)[] rounds = [.. Enumerable.Range(0, Rounds).Select(_ => (run(ours), run(theirs)))];
        double[] ratios = [.. rounds.Select(round => round.Ours / round.Theirs)];
        (double a, double b) = (Ratios.Median(rounds.Select(round => round.Ours)), Ratios.Median(rounds.Select(round => round.Theirs)));
        (string ratio, string peer) = (Ratios.Of(title, Ratios.Median(ratios)), against is null ? "PostgreSQL" : "the other build");
        Console.WriteLine($"   {title,-33}{a,9:N0} tps against {b,9:N0}: {ratio} {peer} ({ratios.Min():F2} to {ratios.Max():F2})");
    }

    /// <summary>The runtime takes a tenth of the machine for the first half minute of a load, to translate it with what it has learned.</summary>
    public static void Warm(SqlPeer ours, int seconds)
    {
        foreach (string mode in new[] { "simple", "extended", "prepared" })
        {
            Tps(ours, 8, seconds * 2, mode, []);
        }
    }

    /// <summary>Each side's mean of two runs in turn. One run before them does not count: the runtime translates what runs often.</summary>
    public static (double Ours, double Theirs) InTurn(SqlPeer ours, SqlPeer theirs, Func<SqlPeer, double> run)
    {
        run(ours);
        double[] figures = [run(theirs), run(ours), run(theirs), run(ours)];
        return ((figures[1] + figures[3]) / 2, (figures[0] + figures[2]) / 2);
    }

    public static double Tps(SqlPeer peer, int clients, int seconds, string mode, string[] flags)
    {
        string output = peer.PgBench(["-n", "-c", clients.ToString(CultureInfo.InvariantCulture), "-j", "2", "-T", seconds.ToString(CultureInfo.InvariantCulture), "-M", mode, .. flags]);
        return double.Parse(TpsLine().Match(output).Groups[1].Value, CultureInfo.InvariantCulture);
    }

    [GeneratedRegex(@"tps = ([\d.]+) \(without initial connection time\)")]
    private static partial Regex TpsLine();
}
