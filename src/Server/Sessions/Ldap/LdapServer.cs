using System.DirectoryServices.Protocols;
using System.Net;
using Microsoft.Extensions.Logging;
using Picodata.PgWire;
using Picodata.Sql;

namespace Picodata.Server;

/// <summary>
/// Checks a password with one simple bind on a connection of its own. Thread-safe.
///
/// The library blocks and cannot be cancelled, so each bind has its own thread. The log-in stops waiting at the timeout.
/// The thread keeps its slot until the library returns, which bounds the threads that a hanging server can hold.
/// </summary>
internal sealed class LdapServer : ILdapServer
{
    private const int BindsMax = 32;

    private const string NoLibrary =
        "OpenLDAP's client library is not installed: install libldap (Debian: libldap-2.5-0 or libldap2) and restart the instance";

    /// <summary>The library reports a bad certificate like a server that is down.</summary>
    private const string CertificateAdvice =
        "If the server is running, check that `instance.ldap.tls.ca_file` verifies its certificate and that it names the host";

    private readonly SemaphoreSlim slots = new(BindsMax, BindsMax);
    private readonly LdapSettings settings;
    private readonly bool hasLibrary;

    private LdapServer(LdapSettings settings, bool hasLibrary)
    {
        this.settings = settings;
        this.hasLibrary = hasLibrary;
    }

    /// <summary>Without the library, the instance runs and every bind fails. A process can have only one LDAP server.</summary>
    /// <param name="libraries">File names to try; null for the usual ones.</param>
    public static LdapServer Open(LdapSettings settings, ILogger log, string[]? libraries = null)
    {
        if (settings.CaFile is { } file)
        {
            TlsFiles.Roots(file);
        }

        OpenLdapDefaults? library = OpenLdapDefaults.Load(libraries ?? OpenLdapDefaults.LibraryNames);
        library?.Apply(settings);
        if (library is null)
        {
            log.LogError("LDAP users cannot log in here: {Reason}", NoLibrary);
        }

        if (settings.Tls == LdapTls.None && !Loopback.Is(settings.Address))
        {
            log.LogWarning("passwords go to the LDAP server {Address} in clear text: set `instance.ldap.tls.enabled`", settings.Address);
        }

        return new LdapServer(settings, library is not null);
    }

    public async Task<bool> BindAsync(string user, string password)
    {
        if (!hasLibrary)
        {
            throw new IOException(NoLibrary);
        }

        using var limit = new CancellationTokenSource(settings.Timeout);
        try
        {
            await slots.WaitAsync(limit.Token);
            (bool isBound, string? failure) = await Task.Factory.StartNew(
                () => Bind(settings.DnOf(user), password), CancellationToken.None, TaskCreationOptions.LongRunning, TaskScheduler.Default)
                .WaitAsync(limit.Token);
            return failure is null ? isBound : throw new IOException($"{settings.Uri}: {failure}");
        }
        catch (OperationCanceledException)
        {
            throw new IOException($"{settings.Uri} did not answer within {settings.Timeout.TotalSeconds} s (`instance.ldap.timeout`)");
        }
    }

    /// <summary>
    /// The result codes by which servers refuse an account: constraintViolation, noSuchObject, invalidDNSyntax,
    /// inappropriateAuthentication, invalidCredentials and unwillingToPerform.
    /// </summary>
    private static bool IsRefusal(int code) => code is 19 or 32 or 34 or 48 or 49 or 53;

    private (bool IsBound, string? Failure) Bind(string name, string password)
    {
        const int ServerDown = 81;
        try
        {
            (string host, int port) = ConfigText.Address("instance.ldap.connect", settings.Address);
            using var connection = new LdapConnection(new LdapDirectoryIdentifier(host.Contains(':') ? $"[{host}]" : host, port))
            {
                AuthType = AuthType.Basic,
                AutoBind = false,
            };
            connection.SessionOptions.ProtocolVersion = 3;
            connection.SessionOptions.ReferralChasing = ReferralChasingOptions.None;
            connection.SessionOptions.SecureSocketLayer = settings.Tls == LdapTls.Implicit;
            if (settings.Tls == LdapTls.StartTls && StartTls(connection) is { } failure)
            {
                return (false, failure);
            }

            connection.Bind(new NetworkCredential(name, password));
            return (true, null);
        }
        catch (LdapException failed)
        {
            return (false, IsRefusal(failed.ErrorCode) ? null
                : failed.ErrorCode == ServerDown && settings.Tls == LdapTls.Implicit ? $"{failed.Message} {CertificateAdvice}"
                : failed.Message);
        }
        catch (DirectoryOperationException failed)
        {
            return (false, failed.Response is { } response && IsRefusal((int)response.ResultCode) ? null : failed.Message);
        }
        finally
        {
            slots.Release();
        }
    }

    /// <summary>Returns the reason of a failure. No result of StartTLS is a verdict on the password.</summary>
    private static string? StartTls(LdapConnection connection)
    {
        try
        {
            connection.SessionOptions.StartTransportLayerSecurity(null);
            return null;
        }
        catch (DirectoryException failed)
        {
            return $"StartTLS failed: {failed.Message} {CertificateAdvice}";
        }
    }
}
