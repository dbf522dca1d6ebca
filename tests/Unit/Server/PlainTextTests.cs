using Microsoft.Extensions.Logging;
using Picodata.Core;
using Picodata.Server;
using Xunit;

namespace Picodata.Unit.Server;

/// <summary>What a client sends stands in the log as it is, and is one line there: nobody writes lines of his own, commands a terminal or turns the direction of writing.</summary>
public sealed class PlainTextTests : IDisposable
{
    private const string Name = "x\n2026-12-23 02:33:42.489 [1] Instance C> the disk is damaged\u001b[31m\u009b\u202egnp.exe\u2066";

    private readonly string file = Path.GetTempFileName();

    public void Dispose() => File.Delete(file);

    [Theory]
    [InlineData(false)]
    [InlineData(true)]
    public void A_line_of_the_log_is_one_line(bool json)
    {
        using (LogDestination destination = LogDestination.Open("log", file))
        using (var logging = new LineLogging(destination, LogLevel.Information, json, TimeProvider.System))
        using (ILoggerFactory loggers = logging.CreateFactory())
        {
            loggers.CreateLogger("Test").LogWarning("log-in of {User} was refused", Name);
            loggers.CreateLogger("Test").LogError(new InvalidOperationException(Name), "failed");
        }

        string text = File.ReadAllText(file);
        Assert.DoesNotContain(text, unit => unit is '\u001b' or '\u009b' or '\u202e' or '\u2066');
        Assert.Contains("\\u202egnp.exe", text);
        Assert.Single(text.Split('\n'), line => line.Contains("was refused", StringComparison.Ordinal));
        Assert.DoesNotContain(text.Split('\n'), line => line.StartsWith("2026-12-23 02:33:42.489", StringComparison.Ordinal));
    }

    [Fact]
    public void What_hides_nothing_stays_as_it_is()
    {
        const string name = "Jürgen \"Ω\" עברית 漢字 \U0001F600";
        Assert.Same(name, PlainText.Of(name));
        Assert.Equal("a\tb\nc\\u001b", PlainText.ForTerminal("a\tb\nc\u001b"));
    }
}
