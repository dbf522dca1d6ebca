using System.Security.Cryptography;
using System.Security.Cryptography.X509Certificates;
using Picodata.PgWire;

namespace Picodata.Server;

/// <summary>Reads certificate files.</summary>
internal static class TlsFiles
{
    public static PgWireOptions Options(InstanceConfig config)
    {
        if (!config.TlsEnabled)
        {
            return new PgWireOptions();
        }

        (X509Certificate2 certificate, X509Certificate2Collection between) = Certificate(config.TlsCertificateFile, config.TlsKeyFile, config.TlsPasswordFile);
        X509Certificate2Collection? roots = config.TlsClientCaFile is { } roster ? Roots(roster) : null;
        return new PgWireOptions { Certificate = certificate, IntermediateCertificates = between, RequireTls = true, ClientRoots = roots };
    }

    /// <summary>
    /// The first certificate of a file, with its key, and the others there: those between it and its root, which the other side needs to judge it. <see cref="ConfigException"/> names the
    /// files when they cannot be used.
    /// </summary>
    public static (X509Certificate2 Own, X509Certificate2Collection Between) Certificate(string certificateFile, string keyFile, string? passwordFile)
    {
        try
        {
            X509Certificate2Collection between = ReadCertificates(certificateFile);
            X509Certificate2 own = WithKey(between[0].ExportCertificatePem(), SavedText.ReadPem(keyFile), passwordFile);
            between.RemoveAt(0);
            return (own, between);
        }
        catch (Exception problem) when (problem is IOException or UnauthorizedAccessException or CryptographicException or ArgumentException)
        {
            throw new ConfigException($"cannot use the certificate '{certificateFile}' with the key '{keyFile}': {problem.Message}");
        }
    }

    /// <summary>The certificates of a <c>ca_file</c>, one at least; else <see cref="ConfigException"/>.</summary>
    public static X509Certificate2Collection Roots(string file)
    {
        try
        {
            return ReadCertificates(file);
        }
        catch (Exception problem) when (problem is IOException or CryptographicException or UnauthorizedAccessException)
        {
            throw new ConfigException($"cannot use `ca_file` '{file}': {problem.Message}");
        }
    }

    private static X509Certificate2Collection ReadCertificates(string file)
    {
        var certificates = new X509Certificate2Collection();
        certificates.ImportFromPem(SavedText.ReadPem(file));
        return certificates.Count > 0 ? certificates
            : throw new CryptographicException("there is no complete BEGIN CERTIFICATE block; `openssl x509 -inform der` converts a .cer file, `openssl pkcs12` a .pfx file");
    }

    private static X509Certificate2 WithKey(string certificate, string key, string? passwordFile)
    {
        bool isEncrypted = key.Contains("BEGIN ENCRYPTED PRIVATE KEY", StringComparison.Ordinal);
        string? refusal = !key.Contains("PRIVATE KEY-----", StringComparison.Ordinal) ? "there is no BEGIN PRIVATE KEY block; `openssl pkey` converts other forms of a key"
            : key.Contains("Proc-Type:", StringComparison.Ordinal) ? "the key is encrypted in OpenSSL's legacy format: convert it with `openssl pkcs8 -topk8`"
            : isEncrypted && passwordFile is null ? "the key is encrypted: give its password with `password_file`"
            : !isEncrypted && passwordFile is not null ? "the key is not encrypted: remove `password_file`"
            : null;
        try
        {
            return passwordFile is null
                ? X509Certificate2.CreateFromPem(certificate, key)
                : X509Certificate2.CreateFromEncryptedPem(certificate, key, SavedText.ReadPassword(passwordFile));
        }
        catch (Exception problem) when (problem is CryptographicException or ArgumentException)
        {
            string password = isEncrypted ? $"the password in '{passwordFile}' is wrong (spaces count), or " : "";
            throw new CryptographicException(refusal ?? $"{password}the key does not match the first certificate in the file", problem);
        }
    }
}
