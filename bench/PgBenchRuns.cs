using System.Globalization;
using System.Text.RegularExpressions;

namespace Picodata.Bench;

/// <summary>pgbench -S, -N and TPC-B-like with 8 clients against both servers in turn; the ratio of transactions a second.</summary>
internal sealed partial class PgBenchRuns(string root, int seconds)
{
    private const int Scale = 10;

    public void Run()
    {
        using SqlPeer ours = new PicodataPeer(root);
        using SqlPeer theirs = new PostgresPeer(root);
        foreach (SqlPeer peer in new[] { ours, theirs })
        {
            peer.Start();
            peer.PgBench("-i", "-q", "-s", Scale.ToString(CultureInfo.InvariantCulture));
        }

        Warm(ours, seconds);
        foreach (string mode in new[] { "simple", "extended", "prepared" })
        {
            foreach ((string name, string[] flags) in new (string, string[])[] { ("-S", ["-S"]), ("-N", ["-N"]), ("TPC-B-like", []) })
            {
                (double a, double b) = InTurn(ours, theirs, peer => Tps(peer, mode, flags));
                Console.WriteLine($"   {name,-10} {mode,-8}  {a,9:N0} tps against {b,9:N0}: {Ratios.Of($"{name} {mode}", a / b)} PostgreSQL");
            }
        }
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

    private double Tps(SqlPeer peer, string mode, string[] flags) => Tps(peer, 8, Math.Max(1, seconds / 2), mode, flags);

    public static double Tps(SqlPeer peer, int clients, int seconds, string mode, string[] flags)
    {
        string output = peer.PgBench(["-n", "-c", clients.ToString(CultureInfo.InvariantCulture), "-j", "2", "-T", seconds.ToString(CultureInfo.InvariantCulture), "-M", mode, .. flags]);
        return double.Parse(TpsLine().Match(output).Groups[1].Value, CultureInfo.InvariantCulture);
    }

    [GeneratedRegex(@"tps = ([\d.]+) \(without initial connection time\)")]
    private static partial Regex TpsLine();
}
