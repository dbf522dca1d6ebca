using System.Security.Cryptography.X509Certificates;

namespace Picodata.PgWire;

/// <summary>Whether a certificate that came in a TLS handshake is one of ours.</summary>
public static class CertificateTrust
{
    /// <summary>True when the certificate chains to one of the roots, and to nothing that the machine trusts besides.</summary>
    /// <param name="sent">What the other side has sent with it: intermediate certificates may be there.</param>
    public static bool LeadsTo(X509Certificate2Collection roots, X509Certificate? certificate, X509Chain? sent) => certificate is not null && WhyNot(roots, certificate, sent) is null;

    /// <summary>As <see cref="LeadsTo"/>: null, or what is wrong with it.</summary>
    public static string? WhyNot(X509Certificate2Collection roots, X509Certificate certificate, X509Chain? sent)
    {
        using var chain = new X509Chain();
        chain.ChainPolicy.TrustMode = X509ChainTrustMode.CustomRootTrust;
        chain.ChainPolicy.CustomTrustStore.AddRange(roots);
        chain.ChainPolicy.RevocationMode = X509RevocationMode.NoCheck;
        if (sent is not null)
        {
            chain.ChainPolicy.ExtraStore.AddRange(sent.ChainPolicy.ExtraStore);
            foreach (X509ChainElement element in sent.ChainElements)
            {
                chain.ChainPolicy.ExtraStore.Add(element.Certificate);
            }
        }

        using var judged = new X509Certificate2(certificate);
        return chain.Build(judged) ? null : string.Join("; ", chain.ChainStatus.Select(status => status.StatusInformation.Trim()).Distinct());
    }
}
