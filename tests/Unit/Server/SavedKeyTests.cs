using System.Security.Cryptography;
using System.Security.Cryptography.X509Certificates;
using Picodata.Backup;
using Picodata.Server;
using Xunit;

namespace Picodata.Unit.Server;

/// <summary>Certificates, keys and password files as people save them.</summary>
public sealed class SavedKeyTests : IDisposable
{
    private const string Password = "my пароль 7";

    private static readonly ECDsa Key = ECDsa.Create(ECCurve.NamedCurves.nistP256), OtherKey = ECDsa.Create(ECCurve.NamedCurves.nistP256);
    private static readonly string Chain = $"{Certificate("CN=own", Key)}\n{Certificate("CN=issuer", OtherKey)}\n";
    private static readonly string Plain = Key.ExportPkcs8PrivateKeyPem() + "\n";
    private static readonly string Encrypted =
        Key.ExportEncryptedPkcs8PrivateKeyPem(Password, new PbeParameters(PbeEncryptionAlgorithm.Aes128Cbc, HashAlgorithmName.SHA256, 1)) + "\n";

    private readonly string directory = Directory.CreateTempSubdirectory("pico-keys-").FullName;
    private int files;

    public void Dispose() => Directory.Delete(directory, recursive: true);

    [Theory]
    [MemberData(nameof(SavedForms.Utf8), MemberType = typeof(SavedForms))]
    [MemberData(nameof(SavedForms.Wide), MemberType = typeof(SavedForms))]
    [MemberData(nameof(SavedForms.Padded), MemberType = typeof(SavedForms))]
    public void Encodings_and_line_ends_do_not_count(string form)
    {
        AssertRead(text => Save(text, form), Save(Password + "\n", form));
        Assert.Equal("secret7", ServiceCookie.ReadFile(Save("secret7 \n", form)));
    }

    [Theory]
    [InlineData("\n", " \n\u00A0 \t")]
    [InlineData("\n", "\n\n")]
    [InlineData("-\n-", "--")]
    [InlineData("-----BEGIN", "Bag Attributes\n  friendlyName: shop\n-----BEGIN")]
    [InlineData("-----BEGIN", "\uFEFF-----BEGIN")]
    public void Pasted_and_joined_blocks_are_read(string usual, string typed) => AssertRead(text => Save(text.Replace(usual, typed)), Save(Password));

    [Fact]
    public void Refusals_name_the_cause()
    {
        Assert.Contains("the key is encrypted", Refusal(Chain, Encrypted, null));
        Assert.Contains("the key is not encrypted", Refusal(Chain, Plain, Save(Password)));
        Assert.Contains("is wrong (spaces count)", Refusal(Chain, Encrypted, Save(Password + " ")));
        Assert.Contains("is not UTF-8", Refusal(Chain, Encrypted, Save(Password, "windows-1251")));
        Assert.Contains("does not match the first certificate", Refusal(Chain, OtherKey.ExportPkcs8PrivateKeyPem(), null));
        Assert.Contains("no complete BEGIN CERTIFICATE block", Refusal(Plain, Chain, null));
        Assert.Contains("no BEGIN PRIVATE KEY block", Refusal(Chain, Chain, null));
        Assert.Contains("`ca_file`", Assert.Throws<ConfigException>(() => TlsFiles.Roots(Save(""))).Message);
        Assert.Contains("character 4 is a space", Assert.Throws<ConfigException>(() => ServiceCookie.ReadFile(Save("top secret"))).Message);
    }

    private static string Certificate(string name, ECDsa key) => new CertificateRequest(name, key, HashAlgorithmName.SHA256)
        .CreateSelfSigned(DateTimeOffset.UnixEpoch, DateTimeOffset.UnixEpoch.AddYears(100)).ExportCertificatePem();

    private static void AssertRead(Func<string, string> save, string passwordFile)
    {
        (X509Certificate2 own, X509Certificate2Collection between) = TlsFiles.Certificate(save(Chain), save(Encrypted), passwordFile);
        Assert.Equal(("CN=own", true, "CN=issuer"), (own.Subject, own.HasPrivateKey, Assert.Single(between).Subject));
        Assert.Equal(2, TlsFiles.Roots(save(Chain)).Count);
        Assert.Equal(Key.ExportSubjectPublicKeyInfo(), BackupKeyFiles.Read(save(Plain), BackupKeys.ReadSigner)!.ExportSubjectPublicKeyInfo());
    }

    private string Refusal(string chain, string key, string? passwordFile) =>
        Assert.Throws<ConfigException>(() => TlsFiles.Certificate(Save(chain), Save(key), passwordFile)).Message;

    private string Save(string text, string form = "plain")
    {
        string file = Path.Combine(directory, $"file{++files}");
        File.WriteAllBytes(file, SavedForms.Of(text, form));
        return file;
    }
}
