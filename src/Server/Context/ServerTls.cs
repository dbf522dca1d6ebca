using System.Net.Security;
using System.Security.Authentication;
using System.Security.Cryptography.X509Certificates;
using Microsoft.AspNetCore.Hosting;
using Microsoft.AspNetCore.Server.Kestrel.Core;
using Microsoft.AspNetCore.Server.Kestrel.Https;
using Picodata.PgWire;

namespace Picodata.Server;

/// <summary>TLS 1.2 and 1.3 for the HTTP port or a plugin's listener. A reload reads the files again. Thread-safe.</summary>
internal sealed class ServerTls
{
    private readonly (string Certificate, string Key, string? Ca, string? Password) files;
    private volatile Loaded loaded;

    /// <summary>Throws <see cref="ConfigException"/> when the files cannot be used.</summary>
    public ServerTls((string Certificate, string Key, string? Ca, string? Password) files, Reloading reloading, string purpose)
    {
        this.files = files;
        loaded = Read();
        reloading.Add($"the certificate for {purpose}", () => loaded = Read());
    }

    public SslServerAuthenticationOptions Current => Options(loaded);

    public void Protect(ListenOptions port) =>
        port.UseHttps(new TlsHandshakeCallbackOptions { OnConnection = _ => ValueTask.FromResult(Options(loaded)) });

    private static SslServerAuthenticationOptions Options(Loaded now) => new()
    {
        ServerCertificateContext = now.Own,
        EnabledSslProtocols = SslProtocols.Tls12 | SslProtocols.Tls13,
        AllowRenegotiation = false,
        ClientCertificateRequired = now.ClientRoots is not null,
        CertificateRevocationCheckMode = X509RevocationMode.NoCheck,
        RemoteCertificateValidationCallback = now.ClientRoots is { } roots
            ? (_, client, chain, _) => CertificateTrust.LeadsTo(roots, client, chain)
            : null,
    };

    private Loaded Read()
    {
        (X509Certificate2 own, X509Certificate2Collection between) = TlsFiles.Certificate(files.Certificate, files.Key, files.Password);
        return new Loaded(
            SslStreamCertificateContext.Create(own, between, offline: true), files.Ca is { } roster ? TlsFiles.Roots(roster) : null);
    }

    private sealed record Loaded(SslStreamCertificateContext Own, X509Certificate2Collection? ClientRoots);
}
