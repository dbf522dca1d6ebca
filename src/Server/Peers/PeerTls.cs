using System.IO.Pipelines;
using System.Net.Security;
using System.Security.Authentication;
using System.Security.Cryptography;
using System.Security.Cryptography.X509Certificates;
using Picodata.Core;
using Picodata.PgWire;

namespace Picodata.Server;

/// <summary>What an instance or a command proves itself with to instances.</summary>
/// <param name="Password">The cluster's cookie; null: the certificate alone shall do (<c>--tls-auth</c>).</param>
internal sealed record PeerProof(string? Password, PeerTls? Tls = null);

/// <summary>
/// Mutual TLS on the iproto port, around everything that instances say to each other (TLS 1.2 and 1.3).
///
/// L1 Both sides show a certificate that chains to <c>ca_file</c>, and to nothing else; host names do not count, because all instances may share one certificate.
/// L2 The certificate comes besides the cookie, not in its place. Only one whose subject's common name is <c>pico_service</c>
///    or <c>pico_service@HOST</c> does without the cookie.
/// L3 Who comes without a certificate that counts, or without TLS, is answered to the point where it can be told why, and served nothing.
/// </summary>
internal sealed class PeerTls
{
    private const string CommonNameOid = "2.5.4.3";

    private static readonly TimeSpan HandshakeLimit = TimeSpan.FromSeconds(10);

    /// <summary>How long a peer may take for its first word: after that it is greeted in clear, and no TLS can follow. Loaded machines take seconds.</summary>
    private readonly TimeSpan firstWordLimit;
    private readonly Func<Proof> read;
    private volatile Proof proof;

    private PeerTls(Func<Proof> read, TimeSpan firstWordLimit)
    {
        this.read = read;
        this.firstWordLimit = firstWordLimit;
        proof = read();
    }

    /// <summary>What this side shows, and what it judges others by.</summary>
    private sealed record Proof(SslStreamCertificateContext Own, X509Certificate2Collection Roots);

    /// <summary>Reads the three files; <see cref="ConfigException"/> names the one that cannot be used.</summary>
    /// <param name="passwordFile">File with the password of the key, or null.</param>
    /// <param name="firstWord">How long a peer may take for its first word: 5 s.</param>
    public static PeerTls Read(string certificateFile, string keyFile, string caFile, string? passwordFile = null, TimeSpan? firstWord = null)
    {
        return new PeerTls(() => ReadProof(certificateFile, keyFile, caFile, passwordFile), firstWord ?? TimeSpan.FromSeconds(5));
    }

    /// <summary>Reads the files again: connections that begin from here on go by them. <see cref="ConfigException"/> when they cannot be used; the former ones stay then.</summary>
    public void Renew() => proof = read();

    private static Proof ReadProof(string certificateFile, string keyFile, string caFile, string? passwordFile)
    {
        (X509Certificate2 certificate, X509Certificate2Collection between) = TlsFiles.Certificate(certificateFile, keyFile, passwordFile);
        return new Proof(SslStreamCertificateContext.Create(certificate, between, offline: true), TlsFiles.Roots(caFile));
    }

    /// <summary>The client's side. Throws <see cref="PeerException"/> when the peer speaks no TLS or shows a certificate that does not count.</summary>
    public async Task<Stream> ConnectAsync(Stream inner, string address, CancellationToken cancel)
    {
        string? refusal = null;
        Proof mine = proof;
        var stream = new SslStream(inner, leaveInnerStreamOpen: false);
        try
        {
            await stream.AuthenticateAsClientAsync(
                new SslClientAuthenticationOptions
                {
                    TargetHost = address[..address.LastIndexOf(':')].Trim('[', ']'),
                    EnabledSslProtocols = SslProtocols.Tls12 | SslProtocols.Tls13,
                    ClientCertificateContext = mine.Own,
                    CertificateRevocationCheckMode = X509RevocationMode.NoCheck,
                    RemoteCertificateValidationCallback = (_, shown, chain, _) =>
                    {
                        string? flaw = CertificateTrust.WhyNot(mine.Roots, shown!, chain);
                        refusal = flaw is null ? null : $"the local `ca_file` does not verify the peer's certificate ({shown!.Subject}): {flaw}";
                        return refusal is null;
                    },
                },
                cancel).ConfigureAwait(false);
            return stream;
        }
        catch (Exception failed)
        {
            await stream.DisposeAsync().ConfigureAwait(false);
            throw failed is not (AuthenticationException or IOException) ? failed : new PeerException(PeerFailure.Unreachable, $"{address}: no TLS connection: {refusal ?? $"{failed.Message} (is `instance.iproto.tls` enabled there too?)"}", cause: failed);
        }
    }

    /// <summary>The server's side; gives the stream to go on with and what the peer has proved by it.</summary>
    public async Task<(Stream Stream, PeerPass Pass)> AcceptAsync(IDuplexPipe transport, Stream inner, CancellationToken cancel)
    {
        if (!await SpeaksFirstAsync(transport.Input, cancel).ConfigureAwait(false))
        {
            return (inner, new PeerPass(false, "this cluster requires TLS between instances: configure `instance.iproto.tls`, or give the command --tls-cert, --tls-key and --tls-ca"));
        }

        PeerPass pass = PeerPass.None;
        using var limit = CancellationTokenSource.CreateLinkedTokenSource(cancel);
        limit.CancelAfter(HandshakeLimit);
        var stream = new SslStream(inner, leaveInnerStreamOpen: true);
        try
        {
            await stream.AuthenticateAsServerAsync(
                new SslServerAuthenticationOptions
                {
                    ServerCertificateContext = proof.Own,
                    EnabledSslProtocols = SslProtocols.Tls12 | SslProtocols.Tls13,
                    ClientCertificateRequired = true,
                    AllowRenegotiation = false,
                    CertificateRevocationCheckMode = X509RevocationMode.NoCheck,
                    RemoteCertificateValidationCallback = (_, shown, chain, _) =>
                    {
                        pass = PassOf(shown, chain);
                        return true; // a refusal here would reach the peer as a number; it is told in words instead (L3)
                    },
                },
                limit.Token).ConfigureAwait(false);
            return (stream, pass);
        }
        catch (Exception failed)
        {
            await stream.DisposeAsync().ConfigureAwait(false);
            throw failed is AuthenticationException ? new IOException($"no TLS connection: {failed.Message}", failed) : failed;
        }
    }

    private async Task<bool> SpeaksFirstAsync(PipeReader input, CancellationToken cancel)
    {
        using var limit = CancellationTokenSource.CreateLinkedTokenSource(cancel);
        limit.CancelAfter(firstWordLimit);
        try
        {
            ReadResult first = await input.ReadAsync(limit.Token).ConfigureAwait(false);
            input.AdvanceTo(first.Buffer.Start);
            return true;
        }
        catch (OperationCanceledException) when (!cancel.IsCancellationRequested)
        {
            return false;
        }
    }

    private PeerPass PassOf(X509Certificate? shown, X509Chain? chain)
    {
        if (shown is null)
        {
            return new PeerPass(false, "no client certificate was presented; this cluster requires one that its `ca_file` verifies");
        }

        if (CertificateTrust.WhyNot(proof.Roots, shown, chain) is { } flaw)
        {
            return new PeerPass(false, $"this cluster's `ca_file` does not verify your certificate ({shown.Subject}): {flaw}");
        }

        using var certificate = new X509Certificate2(shown);

        // GetNameInfo would fall back to an e-mail address, and one of pico_service@HOST must not count.
        bool isService = certificate.SubjectName.EnumerateRelativeDistinguishedNames().Any(part =>
            !part.HasMultipleElements && part.GetSingleElementType().Value == CommonNameOid
            && part.GetSingleElementValue()?.Split('@') is [Iproto.ServiceUser, { Length: > 0 }]);
        isService |= certificate.GetNameInfo(X509NameType.SimpleName, forIssuer: false) == Iproto.ServiceUser;
        return new PeerPass(isService, null);
    }
}

/// <summary>What a peer has proved before it said a word of iproto.</summary>
/// <param name="IsService">Its certificate is that of <c>pico_service</c>: it needs no password.</param>
/// <param name="Refusal">Why it is served nothing, or null.</param>
internal sealed record PeerPass(bool IsService, string? Refusal)
{
    public static readonly PeerPass None = new(false, null);
}
