namespace Picodata.ClusterUnit.Models;

/// <summary>The result of a search.</summary>
/// <param name="Trace">A shortest sequence of steps that leads to the anomaly.</param>
internal sealed record Verdict(Anomaly Anomaly, IReadOnlyList<string> Trace, int States, Outcomes Reached)
{
    public override string ToString() =>
        $"anomaly: {Anomaly}, states: {States}" + string.Concat(Trace.Select((step, index) => $"\n{index + 1,3}. {step}"));
}
