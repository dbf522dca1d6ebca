using System.Security.Cryptography;
using System.Security.Cryptography.X509Certificates;

namespace Picodata.Harness;

/// <summary>A certificate authority for tests, and what it signs, as PEM files in a directory.</summary>
public sealed class CertificateFiles : IDisposable
{
    private readonly string directory;
    private readonly X509Certificate2 root;
    private int issued;

    /// <param name="name">Distinguishes the files of authorities that share a directory.</param>
    public CertificateFiles(string directory, string name)
    {
        this.directory = directory;
        using var key = ECDsa.Create(ECCurve.NamedCurves.nistP256);
        var request = new CertificateRequest($"CN={name}", key, HashAlgorithmName.SHA256);
        request.CertificateExtensions.Add(new X509BasicConstraintsExtension(true, false, 0, true));
        root = request.CreateSelfSigned(DateTimeOffset.UtcNow.AddDays(-1), DateTimeOffset.UtcNow.AddDays(2));
        Authority = Path.Combine(directory, name + "-ca.pem");
        File.WriteAllText(Authority, root.ExportCertificatePem());
    }

    /// <summary>The authority's own certificate.</summary>
    public string Authority { get; }

    /// <summary>A certificate for this common name, and its key.</summary>
    public (string Certificate, string Key) Issue(string commonName) => Issue(commonName, root, []);

    /// <summary>As <see cref="Issue(string)"/>, signed by an authority between it and the root, whose certificate is in the file too.</summary>
    public (string Certificate, string Key) IssueBelow(string commonName)
    {
        using var key = ECDsa.Create(ECCurve.NamedCurves.nistP256);
        var request = new CertificateRequest("CN=between", key, HashAlgorithmName.SHA256);
        request.CertificateExtensions.Add(new X509BasicConstraintsExtension(true, false, 0, true));
        using X509Certificate2 made = request.Create(root, DateTimeOffset.UtcNow.AddHours(-2), DateTimeOffset.UtcNow.AddDays(1), BitConverter.GetBytes(++issued));
        using X509Certificate2 between = made.CopyWithPrivateKey(key);
        return Issue(commonName, between, [between]);
    }

    public void Dispose() => root.Dispose();

    private (string Certificate, string Key) Issue(string commonName, X509Certificate2 authority, X509Certificate2[] chain)
    {
        using var key = ECDsa.Create(ECCurve.NamedCurves.nistP256);
        var request = new CertificateRequest($"CN={commonName}", key, HashAlgorithmName.SHA256);
        using X509Certificate2 made = request.Create(authority, DateTimeOffset.UtcNow.AddHours(-1), DateTimeOffset.UtcNow.AddHours(20), BitConverter.GetBytes(++issued));
        string path = Path.Combine(directory, $"{Path.GetFileNameWithoutExtension(Authority)}-{issued}");
        File.WriteAllText(path + ".crt", string.Join('\n', chain.Prepend(made).Select(certificate => certificate.ExportCertificatePem())));
        File.WriteAllText(path + ".key", key.ExportPkcs8PrivateKeyPem());
        return (path + ".crt", path + ".key");
    }
}
