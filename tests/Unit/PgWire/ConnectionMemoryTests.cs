using System.IO.Pipelines;
using System.Runtime.CompilerServices;
using Picodata.Core;
using Picodata.PgWire;
using Picodata.Sql;
using Picodata.Sql.Types;
using Picodata.Unit.Golden;
using Xunit;

namespace Picodata.Unit.PgWire;

/// <summary>What a connection keeps between its messages is counted, or small.</summary>
public sealed class ConnectionMemoryTests
{
    private readonly MemoryShare clients = new("all clients", 64 << 20);

    [Fact]
    public async Task The_names_of_prepared_statements_are_counted()
    {
        await using SqlBench bench = await SqlBench.OpenAsync(settle: options => options with { ClientMemory = clients });
        await using (ISqlSession session = bench.Session())
        {
            DbException refused = await Assert.ThrowsAsync<DbException>(async () =>
            {
                for (int i = 0; i < 1000; i++)
                {
                    await session.ParseAsync($"{i}".PadRight(60_000), "select 1", [], default);
                }
            });
            Assert.Equal(SqlStates.OutOfMemory, refused.SqlState);
        }

        Assert.Equal(0, clients.Used);
    }

    [Fact]
    public void Only_short_names_are_cached()
    {
        var names = new NameCache();
        string Get(byte[] bytes) => names.Get(bytes, ClientEncoding.Utf8);
        byte[] name = [.. Enumerable.Repeat((byte)'n', 1000)];
        Assert.Same(Get(name[..63]), Get(name[..63]));
        Assert.NotSame(Get(name), Get(name));
        Assert.Equal(new string('n', 1000), Get(name));
    }

    [Fact]
    public void Names_that_share_a_slot_keep_their_own_strings()
    {
        var names = new NameCache(slots: 1);
        string[] given = ["S_1", "S_2", "S_1", "S_12", "a longer name"];

        Assert.Equal(given, given.Select(name => names.Get(System.Text.Encoding.UTF8.GetBytes(name), ClientEncoding.Utf8)));
    }

    [Fact]
    public async Task A_relayed_session_forgets_the_names_that_came_and_went_between_two_notes()
    {
        await using SqlBench bench = await SqlBench.OpenAsync();
        await using ISqlSession session = bench.Session();
        var notes = new SessionNotes(session, [1, 2, 3, 4]);
        WeakReference[] names = [.. Enumerable.Range(0, 100).Select(number => PrepareAndClose(session, number))];

        GC.Collect();

        Assert.InRange(names.Count(name => name.IsAlive), 0, 2);
        GC.KeepAlive(notes);
    }

    [Theory]
    [InlineData('D', 512 << 10)]
    [InlineData('E', 0)]
    public async Task A_large_row_is_counted_until_it_is_sent(char frame, long counted)
    {
        using var writer = new FrameWriter(PipeWriter.Create(Stream.Null)) { Memory = clients };
        writer.Begin((byte)frame);
        writer.Text(new string('x', 100_000));
        writer.End();
        Assert.Equal(counted, clients.Used);

        await writer.FlushAsync();

        Assert.Equal(0, clients.Used);
        Assert.Equal(16 << 10, writer.GetSpan().Length);
    }

    [Fact]
    public async Task An_idle_writer_keeps_its_smallest_buffer()
    {
        using var writer = new FrameWriter(PipeWriter.Create(Stream.Null));
        writer.Text(new string('x', 30_000));
        writer.Trim();
        Assert.Equal(30_000, writer.Pending);

        await writer.FlushAsync();
        writer.Trim();

        Assert.Equal(16 << 10, writer.GetSpan().Length);
    }

    [MethodImpl(MethodImplOptions.NoInlining)]
    private static WeakReference PrepareAndClose(ISqlSession session, int number)
    {
        string name = $"statement {number}";
        session.ParseAsync(name, "select 1", [], default).AsTask().Wait();
        session.CloseStatement(name);
        return new WeakReference(name);
    }
}
