namespace Picodata.Peers;

/// <summary>The lengths of long tests. CI's slice sets <c>PICODATA_BRIEF</c>, which shortens each to a few minutes.</summary>
internal static class Soak
{
    private static bool IsBrief => Environment.GetEnvironmentVariable("PICODATA_BRIEF") == "1";

    /// <summary>A number of rounds or seeds. A brief run has a tenth of them, unless <paramref name="brief"/> is given.</summary>
    public static int Count(int full, int? brief = null) => IsBrief ? brief ?? (full + 9) / 10 : full;

    /// <summary>The duration of a test that is in no slice. <c>PICODATA_MINUTES</c> overrides it.</summary>
    public static TimeSpan Minutes(double full) =>
        TimeSpan.FromMinutes(Environment.GetEnvironmentVariable("PICODATA_MINUTES") is { } given ? double.Parse(given) : full);
}
