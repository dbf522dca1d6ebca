using System.Buffers;
using Picodata.Harness;
using Picodata.PgWire;
using Xunit;

namespace Picodata.Unit.Drivers;

/// <summary>A client's instance waits for the rest of a round only while the client cannot be waiting for it.</summary>
public sealed class ArrivingRoundTests
{
    /// <param name="messages">The type and the body's length of each.</param>
    /// <param name="missing">The bytes at the end that have not arrived.</param>
    [Theory]
    [InlineData("P10 B20000", 1, true)]
    [InlineData("P10 B20000", 20_003, true)]
    [InlineData("P10 B20000 E5 S0", 2, true)]
    [InlineData("Q65531", 60_000, true)]
    [InlineData("Q65532", 60_000, false)]
    [InlineData("P10 B20000 E5", 0, false)]
    [InlineData("P10 H0 B100", 1, false)]
    [InlineData("P10 S0 B100", 1, false)]
    [InlineData("Q10 Q100", 1, false)]
    [InlineData("d100", 1, false)]
    [InlineData("B40000 B40000", 30_000, false)]
    public void It_waits_inside_a_message_of_a_round_that_fits(string messages, int missing, bool waits) =>
        Assert.Equal(waits, RoundArrival.IsArriving(new ReadOnlySequence<byte>(Messages(messages)[..^missing]), inBlock: false));

    [Theory]
    [InlineData("P10 B20", true, true)]
    [InlineData("P10 B20", false, false)]
    [InlineData("P10 B20 E5 P10", true, false)]
    [InlineData("P10 D2 H0", true, false)]
    [InlineData("P10 d2", true, false)]
    public void In_a_block_it_also_waits_for_the_first_Execute(string messages, bool inBlock, bool waits) =>
        Assert.Equal(waits, RoundArrival.IsArriving(new ReadOnlySequence<byte>(Messages(messages)), inBlock));

    [Theory]
    [InlineData("P10 B900000", 1, false, true)]
    [InlineData("P10 B900000 E5 S0", 1, false, true)]
    [InlineData("P10 B1100000", 500_000, false, false)]
    [InlineData("Q900000", 1, false, true)]
    [InlineData("Q1100000", 500_000, false, false)]
    [InlineData("P900000 B10", 20, false, true)]
    [InlineData("P900000 B900000", 899_000, false, false)]
    [InlineData("Q10 d900000", 0, true, true)]
    [InlineData("Q10 d900000 d10", 12, true, true)]
    [InlineData("Q10 d900000 c0", 0, true, false)]
    [InlineData("Q10 d900000 f3", 0, true, false)]
    [InlineData("Q10 d900000 d900000", 899_000, true, false)]
    public void It_waits_for_long_messages_and_COPY_data_only_with_a_place(string messages, int missing, bool isPrompted, bool waits)
    {
        var room = new LargeRoom();
        var buffer = new ReadOnlySequence<byte>(Messages(messages)[..^missing]);
        RoundArrival New() => new(room, new ManualTime(), () => { }) { PromptedAt = isPrompted ? 0 : null };
        RoundArrival first = New();

        Assert.Equal(waits, first.AwaitsRest(buffer, inBlock: false));
        first.End();
        Assert.Equal(32, Enumerable.Range(0, 40).Count(_ => room.TryTake()));
        Assert.False(New().AwaitsRest(buffer, inBlock: false));
    }

    [Fact]
    public void A_client_that_stalls_inside_a_long_message_loses_its_place()
    {
        (var room, var time) = (new LargeRoom(), new ManualTime());
        var arrival = new RoundArrival(room, time, () => { });
        var head = new ReadOnlySequence<byte>(Messages("Q500000")[..5]);
        Assert.True(arrival.AwaitsRest(head, inBlock: false));

        time.Advance(TimeSpan.FromSeconds(1));

        Assert.False(arrival.AwaitsRest(head, inBlock: false));
        Assert.Equal(32, Enumerable.Range(0, 40).Count(_ => room.TryTake()));
    }

    private static byte[] Messages(string messages) =>
        [.. messages.Split(' ').SelectMany(message => Message(message[0], int.Parse(message[1..])))];

    private static byte[] Message(char type, int length) =>
        [(byte)type, .. BitConverter.GetBytes(length + 4).Reverse(), .. new byte[length]];
}
