using Picodata.Server;
using Xunit;

namespace Picodata.Unit.Server;

/// <summary>Sessions of HTTP end by themselves, and take a bounded room.</summary>
public sealed class SessionTableTests
{
    private static readonly Visitor Ann = new("ann", "stamp", IsAdmin: false);

    private readonly Clock clock = new();
    private readonly SessionTable table;

    public SessionTableTests() => table = new SessionTable(clock);

    [Fact]
    public void Tokens_expire_and_a_refresh_gives_new_time()
    {
        TokenPair first = table.Begin(Ann, 1);
        clock.Now += TimeSpan.FromMinutes(30);
        Assert.Equal(Ann, Find(first.Auth).Visitor);
        clock.Now += TimeSpan.FromSeconds(1);
        Assert.Equal("sessionExpired", Assert.Throws<HttpRefusal>(() => Find(first.Auth)).Answer.Error);

        TokenPair second = table.Renew(Find(first.Refresh, isRefresh: true), 1);
        Assert.Equal(Ann, Find(second.Auth).Visitor);
        clock.Now += TimeSpan.FromDays(5);
        Assert.Throws<HttpRefusal>(() => Find(first.Refresh, isRefresh: true));
        Assert.Equal(Ann, Find(second.Refresh, isRefresh: true).Visitor);
    }

    [Fact]
    public void A_script_that_never_logs_out_ends_only_its_own_old_sessions()
    {
        TokenPair page = table.Begin(Ann, 1), forgotten = table.Begin(Ann, 1), other = table.Begin(Ann with { User = "bob" }, 1);
        for (int login = 0; login < SessionTable.SessionsOfUser; login++)
        {
            clock.Now += TimeSpan.FromSeconds(1);
            Find(page.Auth);
            table.Begin(Ann, 1);
        }

        Assert.Throws<HttpRefusal>(() => Find(forgotten.Auth));
        Assert.Equal("bob", Find(other.Auth).Visitor.User);
    }

    private PageSession Find(string token, bool isRefresh = false) => table.Find(SessionTable.DigestOf(token), isRefresh);

    private sealed class Clock : TimeProvider
    {
        public TimeSpan Now { get; set; }

        public override long TimestampFrequency => TimeSpan.TicksPerSecond;

        public override long GetTimestamp() => Now.Ticks;
    }
}
