using Microsoft.AspNetCore.Http;

namespace Picodata.Plugins;

/// <summary>A successful log-in.</summary>
/// <param name="Stamp">Changes with the user's password. Nobody can log in with it.</param>
public sealed record UserLogin(string User, string Stamp);

/// <summary>
/// Checks passwords of the database's users, each by the user's own method. Attempts go to the audit log. Wrong passwords count with
/// those of the web UI, and do not lock a user out of SQL. Thread-safe.
/// </summary>
public interface IUsers
{
    /// <summary>Null for a wrong password, an unknown user, a role, and a user who may not log in.</summary>
    /// <exception cref="DatabaseException">The password cannot be checked right now.</exception>
    Task<UserLogin?> LogInAsync(string user, string password, IPluginConnection client, CancellationToken cancellationToken = default);

    /// <summary>The same for the sender of an HTTP request.</summary>
    Task<UserLogin?> LogInAsync(string user, string password, HttpContext client, CancellationToken cancellationToken = default);

    /// <summary>False once the user is dropped, has another password, or may not log in.</summary>
    bool IsValid(UserLogin login);
}
