using System.Buffers;
using System.Buffers.Binary;
using System.Text;
using Picodata.PgWire;
using Picodata.Sql.Parsing;
using Xunit;

namespace Picodata.Unit.Watching;

/// <summary>What a span may say of a statement, whose child it is, and what a relay adds to a connection.</summary>
public sealed class TracingTests
{
    private const string Trace = "4bf92f3577b34da6a3ce929d0e0e4736", Parent = $"00-{Trace}-00f067aa0ba902b7-01";

    [Theory]
    [InlineData("select a, 'x''y', 1.5, -2e3, true from \"T\" where b = $1 /* who='me' */ -- secret", "SELECT", "select a, ?, ?, -?, ? from \"T\" where b = $1")]
    [InlineData("/* first */ INSERT INTO t VALUES (E'a\\nb', $q$x$q$, X'1f', U&'d', N'e', DATE '2020-01-01'); ALTER USER u PASSWORD \"p\"", "INSERT", "INSERT INTO t VALUES (?, ?, ?, ?, ?, DATE ?)")]
    [InlineData("MERGE INTO t USING s ON t.a = 7 WHEN MATCHED THEN DELETE", "MERGE", "MERGE INTO t USING s ON t.a = ? WHEN MATCHED THEN DELETE")]
    [InlineData("SELECT 'it\\'s a secret, isn\\'t it'", "SELECT", null)]
    [InlineData("SELECT 'never closed", "SELECT", null)]
    [InlineData("ALTER USER u PASSWORD 'secret'", "ALTER", null)]
    [InlineData("SET app.token = secret", "SET", null)]
    [InlineData("hunter2", "SQL", null)]
    [InlineData("", "SQL", null)]
    public void A_shape_has_no_values(string sql, string operation, string? text) => Assert.Equal(new StatementShape(operation, text), StatementShape.Of(sql));

    [Fact]
    public void A_long_shape_is_cut() => Assert.InRange(StatementShape.Of($"SELECT {string.Join(", ", Enumerable.Range(0, 10_000))}").Text!.Length, 2000, 2060);

    [Theory]
    [InlineData($"SELECT 1 /*action='x',traceparent='{Parent}',tracestate='a%3Db'*/", true)]
    [InlineData($"SELECT 1 /*traceparent='{Parent}'*/ ;\n", true)]
    [InlineData($"/* traceparent='{Parent}' */ SELECT 1 /* other */", true)]
    [InlineData($"SELECT $$/*traceparent='{Parent}'*/$$", false)]
    [InlineData($"SELECT 1 /*traceparent='00-{Trace}-0000000000000000-01'*/", false)]
    [InlineData("SELECT 1 /*traceparent='00-short'*/", false)]
    [InlineData("*/", false)]
    public void The_parent_is_taken_from_a_comment(string sql, bool has) => Assert.Equal(has ? Trace : null, TraceChoice.ParentIn(sql)?.TraceId.ToHexString());

    [Fact]
    public void The_application_overrules_chance_and_its_comment_counts_once()
    {
        Assert.Null(new TraceChoice(1).OfQuery($"SELECT 1 /*traceparent='{Parent[..^1]}0'*/"));
        Assert.NotNull(new TraceChoice(1).OfQuery("SELECT 1"));
        var choice = new TraceChoice(0);
        choice.Parsed("a", $"SELECT 1 /*traceparent='{Parent}'*/");
        Assert.Equal([false, true, false], ((string[])["b", "a", "a"]).Select(name =>
        {
            choice.Bound(name);
            return choice.OfExecute() is not null;
        }));
    }

    [Fact]
    public void A_statement_with_a_long_name_keeps_its_parent()
    {
        var choice = new TraceChoice(0);
        choice.Parsed(new string('a', 1000), $"SELECT 1 /*traceparent='{Parent}'*/");
        choice.Bound(new string('a', 1000));
        Assert.NotNull(choice.OfExecute());
    }

    [Fact]
    public void A_repeated_statement_keeps_its_decision_and_the_next_one_gets_its_own()
    {
        var choice = new TraceChoice(1);
        choice.Repeat(null);
        Assert.Null(choice.OfQuery("SELECT 1"));
        Assert.NotNull(choice.OfQuery("SELECT 1"));

        choice.Repeat(null);
        choice.ForgetRepetition();
        Assert.NotNull(choice.OfExecute());
    }

    [Theory]
    [InlineData(1)]
    [InlineData(7)]
    [InlineData(100_000)]
    public void A_relay_adds_whole_messages_however_bytes_come(int piece)
    {
        byte[] word = Message('f', "picodata-trace:\0"), query = Message('Q', $"SELECT '{new string('Q', 40_000)}'\0"), execute = Message('E', "\0\0\0\0\0");
        byte[] first = [.. Message('p', "md5x\0"), .. Message('P', "\0SELECT 1\0\0\0"), .. Message('B', "\0\0\0\0\0\0\0\0")], last = [.. Message('d', "QE"), .. Message('S', "")];
        byte[] sent = [.. first, .. execute, .. query, .. last];
        var relay = new TracedRelay(new TraceChoice(0));
        var upstream = new ArrayBufferWriter<byte>();
        int taken = 0;
        for (int come = piece; come < sent.Length + piece; come += piece)
        {
            taken += (int)relay.Copy(new ReadOnlySequence<byte>(sent.AsMemory(taken..Math.Min(come, sent.Length))), upstream);
        }

        Assert.Equal([.. first, .. word, .. execute, .. word, .. query, .. last], upstream.WrittenSpan.ToArray());
    }

    private static byte[] Message(char type, string body)
    {
        byte[] message = [(byte)type, 0, 0, 0, 0, .. Encoding.ASCII.GetBytes(body)];
        BinaryPrimitives.WriteInt32BigEndian(message.AsSpan(1), message.Length - 1);
        return message;
    }
}
