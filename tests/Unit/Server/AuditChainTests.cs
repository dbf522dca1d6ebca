using System.Text;
using Microsoft.Extensions.Logging.Abstractions;
using Picodata.Core;
using Picodata.Server;
using Xunit;

namespace Picodata.Unit.Server;

/// <summary>The chain of the audit log shows every changed, removed and inserted line, and raises no false alarm.</summary>
public sealed class AuditChainTests : IDisposable
{
    private static readonly byte[] Key = Encoding.ASCII.GetBytes("0123456789abcdef");

    private readonly string directory = Directory.CreateTempSubdirectory("chain").FullName;

    private string Log => Path.Combine(directory, "audit.log");

    public void Dispose() => Directory.Delete(directory, recursive: true);

    [Theory]
    [InlineData(false)]
    [InlineData(true)]
    public async Task Every_edit_of_a_log_of_three_starts_is_found(bool isKeyed)
    {
        byte[]? key = isKeyed ? Key : null;
        for (int start = 1; start <= 3; start++)
        {
            await WriteAsync(key);
        }

        string[] lines = await File.ReadAllLinesAsync(Log);
        Assert.Equal(9, lines.Length);
        Assert.Empty(Check(lines, key).Problems);
        for (int i = 0; i < lines.Length; i++)
        {
            Assert.NotEmpty(Check([.. lines[..i], .. lines[(i + 1)..]], key).Problems);
            for (int at = 0; at <= lines.Length; at++)
            {
                Assert.NotEmpty(Check([.. lines[..at], lines[i], .. lines[at..]], key).Problems);
                Assert.NotEmpty(Check([.. lines[..at], """{"id":"1.1.1","title":"forged"}""", .. lines[at..]], key).Problems);
            }

            for (int other = 0; other < i; other++)
            {
                string[] swapped = [.. lines];
                (swapped[i], swapped[other]) = (lines[other], lines[i]);
                Assert.NotEmpty(Check(swapped, key).Problems);
            }

            for (int column = 0; column < lines[i].Length; column++)
            {
                string changed = lines[i][..column] + (char)(lines[i][column] ^ 1) + lines[i][(column + 1)..];
                Assert.NotEmpty(Check([.. lines[..i], changed, .. lines[(i + 1)..]], key).Problems);
            }
        }
    }

    [Fact]
    public async Task A_problem_names_its_line()
    {
        await WriteAsync(null);
        string[] lines = await File.ReadAllLinesAsync(Log);
        string changed = lines[1].Replace("alice", "carol");
        Assert.Equal(["log:2: the line was changed or forged"], Check([lines[0], changed, lines[2]], null).Problems);
        Assert.StartsWith("log:2: the line before it is missing", Assert.Single(Check([lines[0], lines[2]], null).Problems));
    }

    [Fact]
    public async Task With_a_key_a_rewritten_chain_is_found()
    {
        await WriteAsync(null);
        string[] lines = await File.ReadAllLinesAsync(Log);
        Assert.Equal("log:1: the line was written without the key", Check(lines, Key).Problems[0]);

        await WriteAsync(Key);
        string[] keyed = (await File.ReadAllLinesAsync(Log))[3..];
        Assert.Contains("another key", Check(keyed, [.. Key.Reverse()], isComplete: false).Problems[0]);
        Assert.Contains("--key-file", Assert.Throws<ConfigException>(() => Check(keyed, null)).Message);
    }

    [Fact]
    public async Task Commands_crashes_rotation_full_disks_and_syslog_raise_no_alarm()
    {
        string head = Path.Combine(directory, AuditChain.HeadFile);
        await WriteAsync(null);
        string early = await File.ReadAllTextAsync(head);
        await WriteAsync(null, isInstance: false);
        await WriteAsync(null);
        await File.WriteAllTextAsync(head, early);
        await WriteAsync(null);
        string[] lines = await File.ReadAllLinesAsync(Log);

        AuditCheck whole = Check(lines, null);
        Assert.Empty(whole.Problems);
        Assert.Equal([9, 3], whole.Chains.Select(chain => chain.Lines));
        Assert.StartsWith("log:10: the chain continues from an earlier line", Assert.Single(whole.Notes));
        Assert.Empty(Check(lines[1..], null, isComplete: false).Problems);
        Assert.Empty(Check([.. lines[..2], lines[2][..50], "", .. lines[2..]], null).Problems);
        Assert.Empty(Check([.. lines.Select(line => "Dec  5 09:01:02 host picodata[7]: " + line)], null).Problems);
    }

    [Fact]
    public async Task Lines_of_an_older_release_may_stand_only_before_the_beginning_of_a_chain()
    {
        const string Older = """{"id":"1.1.1","title":"init_audit"}""";
        await WriteAsync(null);
        string[] lines = await File.ReadAllLinesAsync(Log);
        AuditCheck upgraded = Check([Older, .. lines], null, isComplete: false);
        Assert.Empty(upgraded.Problems);
        Assert.StartsWith("the first 1 lines have no hash", Assert.Single(upgraded.Notes));
        Assert.NotEmpty(Check([Older, .. lines[1..]], null, isComplete: false).Problems);
        Assert.NotEmpty(Check([Older], null, isComplete: false).Problems);
    }

    private AuditCheck Check(string[] lines, byte[]? key, bool isComplete = true)
    {
        var check = new AuditCheck(key, isComplete);
        foreach ((int index, string line) in lines.Index())
        {
            check.Add(line, $"log:{index + 1}");
        }

        check.End([(AuditChain.ReadHead(directory)!.Value.Hash, "the head")]);
        return check;
    }

    private async Task WriteAsync(byte[]? key, bool isInstance = true)
    {
        await using AuditLog audit = AuditLog.Open(Log, NullLogger.Instance, TimeProvider.System, key);
        if (isInstance)
        {
            audit.KeepChainIn(directory);
        }

        for (int i = 0; i < 3; i++)
        {
            audit.Tell(new AuditEvent("event", AuditSeverity.Low, "alice", $"ж {Guid.NewGuid()}"));
        }
    }
}
