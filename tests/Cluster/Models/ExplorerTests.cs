using Xunit;

namespace Picodata.ClusterUnit.Models;

public sealed class ExplorerTests
{
    [Fact]
    public void Every_state_is_visited_once()
    {
        Verdict verdict = new Explorer<byte>(new Counter()).Run();
        Assert.Equal((Anomaly.None, 256), (verdict.Anomaly, verdict.States));
    }

    [Fact]
    public void The_counterexample_is_a_shortest_one() =>
        Assert.Equal(["add 1", "triple", "triple", "add 1"], new Explorer<byte>(new Counter(Bad: 10)).Run().Trace);

    [Fact]
    public void A_state_that_needs_an_unreliable_step_is_stuck()
    {
        Verdict verdict = new Explorer<byte>(new Counter(Last: 3)).Run();
        Assert.Equal(Anomaly.Stuck, verdict.Anomaly);
        Assert.Equal(["add 1"], verdict.Trace);
    }

    [Fact]
    public void An_incomplete_search_fails() =>
        Assert.Throws<InvalidOperationException>(() => new Explorer<byte>(new Counter(), maxStates: 100).Run());

    private sealed record Counter(int Bad = -1, int Last = -1) : IModel<byte>
    {
        public void AddSteps(in byte state, Steps<byte> steps)
        {
            steps.Add(state == Last ? state : (byte)(state + 1), "add 1");
            steps.Maybe((byte)(state * 3), "triple");
        }

        public Anomaly AnomalyOf(in byte state) => state == Bad ? Anomaly.Torn : Anomaly.None;

        public bool IsAtRest(in byte state) => state == 0;
    }
}
