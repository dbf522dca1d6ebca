namespace Picodata.Sql;

/// <summary>An LDAP server that checks passwords. Thread-safe.</summary>
public interface ILdapServer
{
    /// <summary>
    /// Binds as the user. Returns false if the server refuses the name or the password.
    /// Throws <see cref="IOException"/> with the reason if the server gives no verdict in time.
    /// </summary>
    Task<bool> BindAsync(string user, string password);
}
