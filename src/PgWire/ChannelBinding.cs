using System.Formats.Asn1;
using System.Security.Cryptography;
using System.Security.Cryptography.X509Certificates;

namespace Picodata.PgWire;

/// <summary>tls-server-end-point (RFC 5929): the certificate's hash by the hash function of its own signature.</summary>
internal static class ChannelBinding
{
    private const string Pss = "1.2.840.113549.1.1.10";

    /// <summary>SHA-256 stands in for MD5, SHA-1 and for signatures whose hash function is not known.</summary>
    public static byte[] OfServer(X509Certificate2 certificate) => (certificate.SignatureAlgorithm.Value == Pss ? HashOfPss(certificate.RawData) : certificate.SignatureAlgorithm.Value) switch
    {
        "1.2.840.113549.1.1.12" or "1.2.840.10045.4.3.3" or "2.16.840.1.101.3.4.2.2" => SHA384.HashData(certificate.RawData),
        "1.2.840.113549.1.1.13" or "1.2.840.10045.4.3.4" or "2.16.840.1.101.3.4.2.3" => SHA512.HashData(certificate.RawData),
        _ => SHA256.HashData(certificate.RawData),
    };

    /// <summary>An RSA-PSS signature names its hash function among its parameters; null when it leaves it at SHA-1.</summary>
    private static string? HashOfPss(byte[] certificate)
    {
        AsnReader fields = new AsnReader(certificate, AsnEncodingRules.DER).ReadSequence();
        fields.ReadEncodedValue(); // what is signed
        AsnReader algorithm = fields.ReadSequence();
        algorithm.ReadObjectIdentifier();
        AsnReader parameters = algorithm.ReadSequence();
        var hash = new Asn1Tag(TagClass.ContextSpecific, 0, isConstructed: true);
        return parameters.HasData && parameters.PeekTag() == hash ? parameters.ReadSequence(hash).ReadSequence().ReadObjectIdentifier() : null;
    }
}
