using System.Diagnostics;

namespace Picodata.Bench;

/// <summary>From the command to the first answer of an empty instance: a new one, and one that ran before. PostgreSQL's time includes initdb for the first.</summary>
internal sealed class StartRun(string root)
{
    public void Run()
    {
        using SqlPeer ours = new PicodataPeer(root);
        using SqlPeer theirs = new PostgresPeer(root);
        foreach (string name in new[] { "new", "again" })
        {
            (double a, double b) = (Seconds(ours), Seconds(theirs));
            Console.WriteLine($"   {name,-6}{Ratios.Note($"{name}, seconds", a):F2} s against {b:F2} s: {Ratios.Of($"{name}, of PostgreSQL's time", a / b)} PostgreSQL's time");
        }
    }

    private static double Seconds(SqlPeer peer)
    {
        var watch = Stopwatch.StartNew();
        peer.Start();
        double seconds = watch.Elapsed.TotalSeconds;
        peer.Stop();
        return seconds;
    }
}
