using System.Globalization;
using System.Net.Sockets;
using System.Text;
using System.Text.Json;
using Microsoft.Extensions.Logging.Abstractions;
using Picodata.Core;
using Picodata.Harness;
using Picodata.Server;
using Xunit;

namespace Picodata.Unit.Server;

/// <summary>The audit log's lines, and what becomes of them where they cannot be written.</summary>
public sealed class AuditLogTests : IDisposable
{
    private readonly string directory = Directory.CreateTempSubdirectory("audit").FullName;

    public void Dispose() => Directory.Delete(directory, recursive: true);

    [Fact]
    public async Task An_event_is_a_line_of_json_with_an_id_of_instance_start_and_number()
    {
        string file = Path.Combine(directory, "new", "audit.log");
        await using (AuditLog audit = AuditLog.Open($"file:{file}", NullLogger.Instance, TimeProvider.System))
        {
            audit.Tell(Event("first"));
            audit.Identify(3, 7);
            audit.TellEverywhere([Event("second") with { Fields = [("name", "\"ж\"\n")] }]);
        }

        string[] lines = await File.ReadAllLinesAsync(file);
        using JsonDocument first = JsonDocument.Parse(lines[0]), second = JsonDocument.Parse(lines[1]);
        Assert.Equal(
            ["id", "time", "title", "severity", "initiator", "message", "chain", "prev", "hash"],
            first.RootElement.EnumerateObject().Select(member => member.Name));
        Assert.Equal(("3.7.1", "first", "high", "alice"), (Text(first, "id"), Text(first, "title"), Text(first, "severity"), Text(first, "initiator")));
        Assert.Matches(@"^\d{4}-\d\d-\d\dT\d\d:\d\d:\d\d\.\d{3}[+-]\d{4}$", Text(first, "time"));
        Assert.Equal(("3.7.2", "\"ж\"\n"), (Text(second, "id"), Text(second, "name")));
        Assert.Equal(2, lines.Length);
    }

    [Fact]
    public async Task A_disk_that_is_full_keeps_nobody_waiting_and_what_is_lost_is_counted()
    {
        var time = new ManualTime();
        AuditLog audit = AuditLog.Open("/dev/full", NullLogger.Instance, time);
        audit.Identify(1, 1);

        // The disk never gets room, so a writer that waited for it would never end.
        await Task.Run(() => Enumerable.Range(0, 20_000).ToList().ForEach(_ => audit.Tell(Event("x")))).WaitAsync(TimeSpan.FromSeconds(30));
        Assert.InRange(audit.Lost, 3_000, 4_000);

        // The end does not wait for a writer that hangs.
        ValueTask ending = audit.DisposeAsync();
        time.Advance(TimeSpan.FromSeconds(4));
        await ending;
        Assert.Equal(20_000, audit.Lost);
    }

    [Fact]
    public async Task Syslog_gets_a_datagram_an_event()
    {
        string path = Path.Combine(directory, "log");
        using var daemon = new Socket(AddressFamily.Unix, SocketType.Dgram, ProtocolType.Unspecified);
        daemon.Bind(new UnixDomainSocketEndPoint(path));
        await using (AuditLog audit = AuditLog.Open($"syslog:server=unix:{path},identity=bank,facility=local0", NullLogger.Instance, TimeProvider.System))
        {
            audit.Identify(1, 1);
            audit.Tell(Event("x"));
        }

        byte[] datagram = new byte[2000];
        string text = Encoding.UTF8.GetString(datagram, 0, daemon.Receive(datagram));
        Assert.Matches(@"^<132>[A-Z][a-z]{2} [ 123]\d \d\d:\d\d:\d\d bank\[\d+\]: \{""id"":""1\.1\.1"".*\}$", text);
        Assert.Throws<ConfigException>(() => AuditLog.Open("syslog:facility=nothing", NullLogger.Instance, TimeProvider.System));
    }

    [Theory]
    [InlineData("2026-12-05T09:01:02", "Dec  5 09:01:02")]
    [InlineData("2026-01-17T00:00:09", "Jan 17 00:00:09")]
    public void Syslog_is_told_the_time_as_it_writes_it(string moment, string expected) => Assert.Equal(expected, SyslogSocket.Stamp(DateTime.Parse(moment, CultureInfo.InvariantCulture)));

    private static AuditEvent Event(string title) => new(title, AuditSeverity.High, "alice", "something has happened");

    private static string Text(JsonDocument line, string member) => line.RootElement.GetProperty(member).GetString()!;
}
