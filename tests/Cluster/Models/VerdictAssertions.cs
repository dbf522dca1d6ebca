using Xunit;

namespace Picodata.ClusterUnit.Models;

/// <summary>Checks a verdict and prints it to the test's output.</summary>
internal static class VerdictAssertions
{
    public static void AssertFinds(this Verdict verdict, Anomaly expected)
    {
        Assert.True(verdict.Anomaly == expected, $"expected {expected}, found {verdict}");
        TestContext.Current.TestOutputHelper?.WriteLine(verdict.ToString());
    }

    public static void AssertHolds(this Verdict verdict, Outcomes required)
    {
        verdict.AssertFinds(Anomaly.None);
        Assert.NotEqual(Outcomes.None, required);
        Assert.Equal(required, verdict.Reached & required);
    }
}
