namespace Picodata.Server;

/// <summary>How the commands that restore report warnings and data that they left out.</summary>
internal static class RestoreReport
{
    /// <summary>The exit code of a restore that was allowed to leave data out, and did. A complete one has 0, a failed one 1.</summary>
    public const int Incomplete = 3;

    /// <summary>The advice when data are missing and <c>--incomplete</c> was not given.</summary>
    public const string AskForLess = "Supply any missing files, or choose a point that `picodata backup window` lists. "
        + "Or add --incomplete to restore what is available, with exit code 3";

    public static void TellRemarks(IEnumerable<string> remarks)
    {
        foreach (string remark in remarks)
        {
            Console.Error.WriteLine($"picodata: warning: {remark}");
        }
    }

    /// <summary>Gives the exit code.</summary>
    public static int TellLeftOut(IReadOnlyList<string> leftOut)
    {
        foreach (string finding in leftOut)
        {
            Console.Error.WriteLine($"picodata: LEFT OUT: {finding}");
        }

        return leftOut.Count == 0 ? 0 : Incomplete;
    }
}
