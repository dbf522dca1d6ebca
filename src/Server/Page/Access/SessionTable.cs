using System.Buffers.Text;
using System.Security.Cryptography;
using System.Text;

namespace Picodata.Server;

/// <summary>Who has logged in over HTTP.</summary>
/// <param name="Stamp">The user's <see cref="Sql.UserStanding.Stamp"/> at the log-in.</param>
internal sealed record Visitor(string User, string Stamp, bool IsAdmin);

/// <summary>What a log-in gives, with Picodata's fields.</summary>
internal sealed record TokenPair(string Auth, string Refresh);

/// <summary>One log-in. Its changing parts belong to <see cref="SessionTable"/>.</summary>
internal sealed class PageSession(Visitor visitor)
{
    public Visitor Visitor => visitor;

    /// <summary>Digests of its tokens, oldest first.</summary>
    public Queue<string> Tokens { get; } = new();

    /// <summary>Timestamps of the table's clock; null for never.</summary>
    public long? UsedAt { get; set; }

    /// <inheritdoc cref="UsedAt"/>
    public long? ConfirmedAt { get; set; }
}

/// <summary>
/// The HTTP sessions that began at this instance. They are in memory only, so that no file or backup holds anything to log in with. Thread-safe.
///
/// A token is the number of the instance that gave it, a dot, and 32 random bytes. Only its digest is kept, and only that goes to other instances.
/// </summary>
internal sealed class SessionTable(TimeProvider time)
{
    /// <summary>Scripts log in and never out: the session that was not used for longest makes room.</summary>
    public const int SessionsOfUser = 100;

    public static readonly TimeSpan AuthLife = TimeSpan.FromMinutes(30), RefreshLife = TimeSpan.FromDays(5);

    /// <summary>Requests with the former tokens may be on their way during a refresh.</summary>
    private const int TokensOfSession = 16;

    private static readonly TimeSpan ConfirmInterval = TimeSpan.FromSeconds(1);

    private readonly Lock gate = new();
    private readonly Dictionary<string, (PageSession Session, bool IsRefresh, long GivenAt)> tokens = new(StringComparer.Ordinal);
    private readonly HashSet<PageSession> sessions = [];

    public static string DigestOf(string token) => Convert.ToHexStringLower(SHA256.HashData(Encoding.UTF8.GetBytes(token)));

    /// <summary>The <c>raft_id</c> of the instance that gave a token; null when the text is none.</summary>
    public static long? IssuerOf(string token) => token.Split('.') is [var issuer, _] && long.TryParse(issuer, out long number) ? number : null;

    public TokenPair Begin(Visitor visitor, long issuer)
    {
        lock (gate)
        {
            IEnumerable<PageSession> surplus = sessions.Where(other => other.Visitor.User == visitor.User).OrderByDescending(other => other.UsedAt).Skip(SessionsOfUser - 1);
            foreach (PageSession old in surplus.Concat(sessions.Where(other => time.GetElapsedTime(other.UsedAt!.Value) > RefreshLife)).ToArray())
            {
                End(old);
            }

            var session = new PageSession(visitor) { UsedAt = time.GetTimestamp() };
            sessions.Add(session);
            return Renew(session, issuer);
        }
    }

    /// <summary>New tokens for a session; 401 when it has ended.</summary>
    public TokenPair Renew(PageSession session, long issuer)
    {
        lock (gate)
        {
            return sessions.Contains(session) ? new TokenPair(Give(session, issuer, isRefresh: false), Give(session, issuer, isRefresh: true)) : throw Ended();
        }
    }

    /// <summary>The session of a token; 401 when there is none, or the token is too old or of the other kind.</summary>
    public PageSession Find(string digest, bool isRefresh)
    {
        lock (gate)
        {
            if (!tokens.TryGetValue(digest, out (PageSession Session, bool IsRefresh, long GivenAt) token) || time.GetElapsedTime(token.GivenAt) > (token.IsRefresh ? RefreshLife : AuthLife))
            {
                throw Ended();
            }

            if (token.IsRefresh != isRefresh)
            {
                throw new HttpRefusal(401, "authError", $"invalid token type: this route takes the {(isRefresh ? "refresh" : "auth")} token");
            }

            token.Session.UsedAt = time.GetTimestamp();
            return token.Session;
        }
    }

    /// <summary>True once a second at most: the home's primary is to be asked about the session's user.</summary>
    public bool TakeConfirmation(PageSession session)
    {
        lock (gate)
        {
            bool isDue = session.ConfirmedAt is not { } last || time.GetElapsedTime(last) > ConfirmInterval;
            session.ConfirmedAt = isDue ? time.GetTimestamp() : session.ConfirmedAt;
            return isDue;
        }
    }

    public void End(PageSession session)
    {
        lock (gate)
        {
            sessions.Remove(session);
            while (session.Tokens.TryDequeue(out string? digest))
            {
                tokens.Remove(digest);
            }
        }
    }

    private static HttpRefusal Ended() => HttpRefusal.SessionEnded("the session has ended");

    private string Give(PageSession session, long issuer, bool isRefresh)
    {
        string token = $"{issuer}.{Base64Url.EncodeToString(RandomNumberGenerator.GetBytes(32))}", digest = DigestOf(token);
        tokens[digest] = (session, isRefresh, time.GetTimestamp());
        session.Tokens.Enqueue(digest);
        if (session.Tokens.Count > TokensOfSession)
        {
            tokens.Remove(session.Tokens.Dequeue());
        }

        return token;
    }
}
