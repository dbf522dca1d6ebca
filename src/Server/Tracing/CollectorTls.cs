using System.Net.Security;
using System.Security.Cryptography.X509Certificates;

namespace Picodata.Server;

/// <summary>The certificates that OpenTelemetry's environment variables name for the connection to a collector.</summary>
internal static class CollectorTls
{
    /// <summary>Throws <see cref="ConfigException"/> when a file cannot be used.</summary>
    public static SslClientAuthenticationOptions FromEnvironment()
    {
        var options = new SslClientAuthenticationOptions();
        if (Variable("CERTIFICATE") is { } roots)
        {
            options.CertificateChainPolicy = new X509ChainPolicy
            {
                TrustMode = X509ChainTrustMode.CustomRootTrust,
                RevocationMode = X509RevocationMode.NoCheck,
            };
            options.CertificateChainPolicy.CustomTrustStore.AddRange(TlsFiles.Roots(roots));
        }

        switch (Variable("CLIENT_CERTIFICATE"), Variable("CLIENT_KEY"))
        {
            case ({ } certificate, { } key):
                (X509Certificate2 own, X509Certificate2Collection between) = TlsFiles.Certificate(certificate, key, passwordFile: null);
                options.ClientCertificateContext = SslStreamCertificateContext.Create(own, between, offline: true);
                break;
            case not (null, null):
                throw new ConfigException("set both OTEL_EXPORTER_OTLP_CLIENT_CERTIFICATE and OTEL_EXPORTER_OTLP_CLIENT_KEY, or neither");
        }

        return options;
    }

    /// <summary>The variable for traces goes before the one for all signals. An empty one is not set.</summary>
    private static string? Variable(string suffix) =>
        ((string[])["OTEL_EXPORTER_OTLP_TRACES_", "OTEL_EXPORTER_OTLP_"])
            .Select(prefix => Environment.GetEnvironmentVariable(prefix + suffix))
            .FirstOrDefault(value => !string.IsNullOrEmpty(value));
}
