using Microsoft.Extensions.Logging;
using Picodata.Cluster;
using Picodata.Core;
using Picodata.PgWire;
using Picodata.Sql;

namespace Picodata.Server;

/// <summary>The body of a log-in, with Picodata's fields.</summary>
internal sealed record Credentials(string? Username, string? Password);

/// <summary>What is wanted of a token. The numbers go between instances.</summary>
internal enum TokenPurpose
{
    Enter = 0,
    Refresh = 1,
    LogOut = 2,
}

/// <summary>A question to the instance that gave a token.</summary>
internal sealed record TokenUse(string Digest, TokenPurpose Purpose);

/// <param name="Tokens">For <see cref="TokenPurpose.Refresh"/>.</param>
internal sealed record TokenVerdict(Visitor Visitor, TokenPair? Tokens);

/// <summary>
/// Log-in and sessions of HTTP. A token is good at every instance, as behind a load balancer it must be: the others ask the one that gave it. Thread-safe.
///
/// A session ends when its user is dropped, may not log in, has expired, is locked out of SQL or has another password. Each request asks the users that this instance has.
/// The home's primary counts failed log-ins, and is asked beside the request, so that the picture never waits for a primary that is gone.
/// </summary>
internal sealed class PageSessions(InstanceContext here, Membership member, PageUsers users, HomeCalls home)
{
    public const string Procedure = ".proc_page_session";

    private static readonly TimeSpan IssuerLimit = TimeSpan.FromSeconds(10);

    private readonly SessionTable table = new(here.Time);

    /// <summary>Checking a password takes milliseconds of a core, and anybody may ask for it.</summary>
    private readonly SemaphoreSlim turns = new(2, 2);

    /// <summary>401 in the same words for a wrong password, an unknown user and one who is locked out; 403 for who is proved and may not log in.</summary>
    /// <param name="address">The client's, for the log.</param>
    public async Task<TokenPair> LogInAsync(Credentials said, string? address, CancellationToken cancel)
    {
        if (said is not { Username: { Length: > 0 } user, Password: { } password })
        {
            throw HttpRefusal.BadRequest("a login needs \"username\" and \"password\"");
        }

        RequireAdmitted(user, address);
        IPasswordLogins known = users.Current ?? throw HttpRefusal.Unavailable($"{member.Self.Name} has no copy of the users yet: log in at another instance");

        // taken first: a password that is changed meanwhile ends the session
        UserStanding? standing = known.StandingOf(user);
        bool isPrivate = here.Config.IsPageEncrypted || Loopback.Is(address);
        ValueTask<bool> proving;
        await turns.WaitAsync(cancel);
        try
        {
            proving = known.ProveAsync(user, password, new LoginOrigin(address, IsHttp: true, isPrivate));
        }
        finally
        {
            turns.Release();
        }

        if (!await VerdictAsync(proving))
        {
            here.Loggers.CreateLogger("Http").LogWarning("login of user {User} from {Address} was refused: password authentication failed", user, address);
            throw new HttpRefusal(401, "wrongCredentials", "invalid credentials");
        }

        return standing is null
            ? throw new HttpRefusal(403, "authError", $"user \"{user}\" does not have login privilege")
            : table.Begin(new Visitor(user, standing.Stamp, standing.IsAdmin), member.Self.RaftId);
    }

    /// <summary>401 unless the header has a token of a living session.</summary>
    /// <param name="authorization">The header <c>Authorization</c>.</param>
    public async Task<TokenVerdict> UseAsync(string authorization, TokenPurpose purpose, CancellationToken cancel)
    {
        if (authorization.Split(' ', 2) is not [var scheme, var token] || !scheme.Equals("Bearer", StringComparison.OrdinalIgnoreCase) || SessionTable.IssuerOf(token) is not { } issuer)
        {
            throw new HttpRefusal(401, "authError", "invalid authorization header: send \"Authorization: Bearer TOKEN\" with a token of POST /api/v1/session");
        }

        var use = new TokenUse(SessionTable.DigestOf(token), purpose);
        if (issuer == member.Self.RaftId)
        {
            return Answer(use);
        }

        ClusterModel model = member.Model;
        if (model.Instances.Values.FirstOrDefault(row => row.RaftId == issuer && !row.IsExpelled) is not { } giver || model.AddressOf(giver) is not { } address)
        {
            throw HttpRefusal.SessionEnded("the session has ended");
        }

        try
        {
            TokenVerdict verdict =
                await PeerJson.CallAsync<TokenUse, TokenVerdict>(here.Network, address, Procedure, use, IssuerLimit, cancel);
            RequireAdmitted(verdict.Visitor.User, null);
            return verdict;
        }
        catch (PeerException failed)
        {
            // one that is only slow has the session still
            const string Why = "the instance that created the session does not answer";
            throw failed.Failure == PeerFailure.Unknown ? HttpRefusal.Unavailable(Why) : HttpRefusal.SessionEnded(Why);
        }
    }

    /// <summary>For a token that this instance gave.</summary>
    public TokenVerdict Answer(TokenUse use)
    {
        PageSession session = table.Find(use.Digest, use.Purpose == TokenPurpose.Refresh);
        RequireAdmitted(session.Visitor.User, null);
        if (users.Current is { } known && home.WhyEnded(known.StandingOf(session.Visitor.User), session.Visitor) is { } refusal)
        {
            table.End(session);
            throw refusal;
        }

        if (use.Purpose == TokenPurpose.LogOut)
        {
            table.End(session);
        }
        else if (table.TakeConfirmation(session))
        {
            _ = ConfirmAsync(session);
        }

        return new TokenVerdict(session.Visitor, use.Purpose == TokenPurpose.Refresh ? table.Renew(session, member.Self.RaftId) : null);
    }

    private void RequireAdmitted(string user, string? address)
    {
        if (here.Gate.Refuse(user, address) is { } refusal)
        {
            throw new HttpRefusal(403, "authError", refusal.Message);
        }
    }

    private static async Task<bool> VerdictAsync(ValueTask<bool> proving)
    {
        try
        {
            return await proving;
        }
        catch (DbException refused)
        {
            string text = $"{refused.Message}: {refused.Hint}";
            throw refused.SqlState == SqlStates.CannotConnectNow ? HttpRefusal.Unavailable(text) : new HttpRefusal(403, "authError", text);
        }
    }

    private async Task ConfirmAsync(PageSession session)
    {
        try
        {
            await home.AskAsync(new HomeOrder(HomeWork.Confirm, session.Visitor, null), here.Ending);
        }
        catch (HttpRefusal refusal) when (refusal.Status == 401)
        {
            table.End(session);
        }
        catch (Exception silent) when (silent is HttpRefusal or OperationCanceledException)
        {
            // without a primary the users of this instance decide
        }
    }
}
