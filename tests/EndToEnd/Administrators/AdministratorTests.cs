using Picodata.Harness.Administrators;
using Picodata.Peers;
using Xunit;

namespace Picodata.EndToEnd.Administrators;

/// <summary>The same random sequences as on modelled disks (tests/Unit/Administrators), with the built program and the real tools.</summary>
public sealed class AdministratorTests
{
    /// <summary>One sequence can take more than eight minutes, which is too long for a slice.</summary>
    [Fact]
    [Trait("speed", "long")]
    [Trait("slice", "never")]
    [Trait("peer", "rsync")]
    public async Task Every_end_is_whole_or_refused_with_a_remedy_that_works()
    {
        var trials = new Trials(sequence => new ProcessMachines(sequence.ReplicationFactor), standard: Soak.Count(300, brief: 1));
        await trials.RunAsync();
        TestContext.Current.TestOutputHelper?.WriteLine(trials.Summary);
        Assert.True(trials.Failures.Count == 0, trials.Summary);
    }
}
