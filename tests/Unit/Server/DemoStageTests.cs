using Picodata.Server;
using Spectre.Console;
using Xunit;

namespace Picodata.Unit.Server;

public sealed class DemoStageTests
{
    [Theory]
    [InlineData(0, false, "NOT SHOWN")]
    [InlineData(1, true, "kept")]
    public void A_promise_is_kept_only_if_a_write_has_tested_it(int writes, bool isKept, string verdict)
    {
        using var output = new StringWriter();
        var stage = new DemoStage(AnsiConsole.Create(new AnsiConsoleSettings { Out = new AnsiConsoleOutput(output) }));
        stage.Judge("P1", writes, problems: [], "all are there");
        stage.PrintVerdicts();
        Assert.Equal(isKept, stage.AreAllKept);
        Assert.Contains(verdict, output.ToString(), StringComparison.Ordinal);
    }
}
