using Picodata.Harness.Administrators;
using Picodata.Peers;
using Xunit;

namespace Picodata.Unit.Administrators;

/// <summary>Random sequences of what administrators do, on modelled disks: each ends with all rows, or with a refusal whose remedy works.</summary>
[Trait("speed", "slow")]
public sealed class AdministratorTests
{
    [Fact]
    public Task Every_end_is_whole_or_refused_with_a_remedy_that_works() => RunAsync(100);

    [Fact]
    [Trait("speed", "long")]
    public Task Every_end_is_whole_or_refused_with_a_remedy_that_works_long() => RunAsync(Soak.Count(5000));

    [Theory]
    [InlineData(3599)] // a copy that has lost its first log must not go on as the original
    [InlineData(3931)] // nothing is left of the rows but a backup
    public async Task Rare_sequences_end_so_too(int seed)
    {
        var trials = new Trials(sequence => new DiskMachines(sequence));
        await trials.RunAsync([seed]);
        Assert.True(trials.Failures.Count == 0, trials.Summary);
    }

    [Theory]
    [Trait("speed", "slow")]
    [InlineData(Mistake.PassesOverMissingLogs)]
    [InlineData(Mistake.CopyKeepsItsCluster)]
    [InlineData(Mistake.TrustsOldRows)]
    [InlineData(Mistake.RestoresLessInSilence)]
    internal async Task A_mistake_is_found(Mistake mistake)
    {
        var trials = new Trials(sequence => new DiskMachines(sequence) { Mistake = mistake }) { EndsAtFailure = true, Shrinks = true };
        await trials.RunAsync(Trials.Seeds(count: 500));
        TestContext.Current.TestOutputHelper?.WriteLine(trials.Summary);
        Assert.NotEmpty(trials.Failures);
    }

    private static async Task RunAsync(int sequences)
    {
        var trials = new Trials(sequence => new DiskMachines(sequence)) { Shrinks = true };
        await trials.RunAsync(Trials.Seeds(sequences));
        TestContext.Current.TestOutputHelper?.WriteLine(trials.Summary);
        Assert.True(trials.Failures.Count == 0, trials.Summary);
    }
}
