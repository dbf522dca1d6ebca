using System.Globalization;

namespace Picodata.Cluster;

/// <summary>
/// What a person has to hear before anything else when only a minority answers: the silent ones may be well, and this side may be the one that is cut off. Whoever gives up rows then gives up
/// what the others have acknowledged since. Pure.
/// </summary>
public static class CutOffAdvice
{
    /// <summary>Others that are named; there may be thousands.</summary>
    private const int Shown = 3;

    /// <param name="here">Who answers.</param>
    /// <param name="silent">iproto addresses of those that do not.</param>
    /// <param name="voteless">Names of instances that answer, and have lost their votes.</param>
    public static string Text(string here, IReadOnlyCollection<string> silent, IReadOnlyCollection<string> voteless)
    {
        string lost = voteless.Count == 0 ? "" : $" {string.Join(", ", voteless)} cannot vote: the directory was restored from a copy, or has lost files. It becomes a voter again automatically once the others have a majority.\n";
        if (silent.Count == 0)
        {
            return lost;
        }

        string named = string.Join(", ", silent.Take(Shown)) + (silent.Count > Shown ? string.Create(CultureInfo.InvariantCulture, $" and {silent.Count - Shown} more") : "");
        return lost + string.Create(CultureInfo.InvariantCulture, $" THE FAULT MAY BE ON THIS SIDE. {here} cannot reach {named}: they may be down, or {here} may be cut off from them while they keep running.\n")
            + string.Create(CultureInfo.InvariantCulture, $" Check one of them from another machine: picodata status --peer {silent.FirstOrDefault()}\n")
            + " If it answers there, repair the network here: the cluster then resumes automatically, and nothing is lost. If it does not, start the stopped instances.\n";
    }

    /// <summary>For the case that too few votes are left for good.</summary>
    /// <param name="address">iproto address of who answers.</param>
    /// <param name="isSilent">Some do not answer, and may come back.</param>
    public static string LastResort(string address, bool isSilent) => $" {(isSilent ? "Only if they are lost for good" : "To see what is left and how to recover")}: picodata recover --plan --peer {address}\n\n";
}
