using Picodata.Core;
using Picodata.Harness;
using Picodata.Sql;
using Xunit;

namespace Picodata.Unit.Sql.Session;

/// <summary>A listener gets the notifications of other instances' commits in their order, or is disconnected.</summary>
public sealed class DirectNotificationsTests
{
    private readonly ManualTime time = new();
    private readonly TaskCompletionSource<DbException> ended = new();
    private readonly Listener ofA, ofB = new(_ => { });
    private readonly DirectNotifications home;
    private readonly DirectBatch first = BatchOf("a", "1"), second = BatchOf("b", "2");

    public DirectNotificationsTests()
    {
        var hub = new NotificationHub();
        (home, ofA) = (new DirectNotifications(hub, time), new Listener(reason => ended.SetResult(reason)));
        hub.Add(1, "a", ofA);
        hub.Add(1, "b", ofB);
    }

    [Theory]
    [InlineData(CommitOutcome.Durable, "1")]
    [InlineData(CommitOutcome.Failed, "")]
    public async Task A_later_commit_waits_for_the_outcome_of_an_earlier_one(CommitOutcome outcome, string heard)
    {
        home.Reserve(first);
        home.Reserve(second);
        home.Settle(second, CommitOutcome.Durable);
        Assert.Empty(ofB.Take());

        home.Settle(first, outcome);

        await ofB.Arrival.WaitAsync(TimeSpan.FromMinutes(1));
        Assert.Equal((heard, "2"), (string.Concat(ofA.Take().Select(sent => sent.Payload)), ofB.Take().Single().Payload));
        Assert.Equal(0, time.Timers);
    }

    [Fact]
    public async Task A_silent_sender_costs_only_its_own_listeners_their_connections()
    {
        home.Reserve(first);
        home.Reserve(second);
        home.Settle(second, CommitOutcome.Durable);

        time.Advance(DirectNotifications.Patience);

        Assert.Equal(SqlStates.AdminShutdown, (await ended.Task.WaitAsync(TimeSpan.FromMinutes(1))).SqlState);
        await ofB.Arrival.WaitAsync(TimeSpan.FromMinutes(1));
    }

    [Fact]
    public async Task A_commit_that_another_primary_has_reserved_disconnects_its_listeners()
    {
        home.Settle(first, CommitOutcome.Durable);

        Assert.Equal(SqlStates.AdminShutdown, (await ended.Task.WaitAsync(TimeSpan.FromMinutes(1))).SqlState);
        Assert.Empty(ofA.Take());
    }

    private static DirectBatch BatchOf(string channel, string payload) => new(Guid.NewGuid(), 1, [new(7, channel, payload)]);
}
