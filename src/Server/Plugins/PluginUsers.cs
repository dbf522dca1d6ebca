using System.Net;
using Microsoft.AspNetCore.Http;
using Picodata.Core;
using Picodata.Plugins;
using Picodata.Sql;

namespace Picodata.Server;

/// <summary>Log-ins for plugins. They are counted as those of the web UI are, and pass the same gate. Thread-safe.</summary>
internal sealed class PluginUsers(InstanceContext here, PageUsers users) : IUsers
{
    public Task<UserLogin?> LogInAsync(
        string user, string password, IPluginConnection client, CancellationToken cancellationToken = default) =>
        LogInAsync(user, password, client.RemoteEndPoint?.ToString(), client.IsEncrypted).WaitAsync(cancellationToken);

    public Task<UserLogin?> LogInAsync(string user, string password, HttpContext client, CancellationToken cancellationToken = default)
    {
        string? address = client.Connection.RemoteIpAddress is { } ip ? new IPEndPoint(ip, client.Connection.RemotePort).ToString() : null;
        return LogInAsync(user, password, address, client.Request.IsHttps).WaitAsync(cancellationToken);
    }

    public bool IsValid(UserLogin login) =>
        users.Current?.StandingOf(login.User) is { IsLockedOut: false } standing && standing.Stamp == login.Stamp
        && here.Gate.Refuse(login.User, null) is null;

    private async Task<UserLogin?> LogInAsync(string user, string password, string? address, bool isEncrypted)
    {
        // Hashing a password takes milliseconds, and the caller may be on a thread that polls sockets.
        await PoolThread.Reach;
        IPasswordLogins logins = users.Current ?? throw new DatabaseException(SqlStates.CannotConnectNow, "the instance has no users yet");
        var origin = new LoginOrigin(address, IsHttp: true, IsPrivate: isEncrypted || PgWire.Loopback.Is(address));
        try
        {
            return here.Gate.Refuse(user, address) is null && await logins.ProveAsync(user, password, origin)
                && logins.StandingOf(user) is { } standing ? new UserLogin(user, standing.Stamp) : null;
        }
        catch (DbException failed)
        {
            throw new DatabaseException(failed.SqlState, failed.Message) { Hint = failed.Hint };
        }
    }
}
