using System.Diagnostics;
using System.Net.Sockets;
using System.Text;
using Picodata.Peers;
using Xunit;

namespace Picodata.EndToEnd;

/// <summary>OpenLDAP's server on loopback. Like many directories, it takes a name with an empty password for an anonymous bind.</summary>
internal sealed class Slapd : IDisposable
{
    public const string DnFormat = "cn=$USER,o=test", Password = "пароль of the directory";

    /// <summary>The entries below <c>o=test</c>, and their names as users.</summary>
    private static readonly (string Dn, string Name)[] People =
        [("cn=ann", "ann"), (@"cn=Lee\, Bo\+1", "Lee, Bo+1"), ("cn=nested,cn=ann", "nested")];

    private Process? process;

    /// <summary>Plain, with StartTLS.</summary>
    public int Port { get; } = Ports.Next();

    public int TlsPort { get; } = Ports.Next();

    public async Task StartAsync(string directory, string certificate, string key)
    {
        string settings = Path.Combine(Directory.CreateDirectory(directory).FullName, "slapd.conf");
        await File.WriteAllTextAsync(settings, $"""
            include /etc/ldap/schema/core.schema
            allow bind_anon_dn
            TLSCertificateFile {certificate}
            TLSCertificateKeyFile {key}
            database ldif
            suffix o=test
            directory {directory}

            """);
        string secret = Convert.ToBase64String(Encoding.UTF8.GetBytes(Password));
        string entries = "dn: o=test\nobjectClass: organization\no: test\n\n" + string.Concat(
            People.Select(person => $"dn: {person.Dn},o=test\nobjectClass: person\ncn: {person.Name}\nsn: x\nuserPassword:: {secret}\n\n"));
        string program = Peer.Require("slapd");
        (int exitCode, _, string errors) = await Peer.RunAsync(program, ["-T", "add", "-f", settings], input: entries);
        Assert.True(exitCode == 0, errors);

        // -d keeps it in the foreground
        process = Process.Start(program, ["-d", "0", "-f", settings, "-h", $"ldap://127.0.0.1:{Port} ldaps://127.0.0.1:{TlsPort}"]);
        await Poll.UntilAsync(() => Listens(Port) && Listens(TlsPort), "slapd listens");
    }

    public void Dispose()
    {
        process?.Kill();
        process?.WaitForExit();
        process?.Dispose();
        process = null;
    }

    private static bool Listens(int port)
    {
        try
        {
            using var client = new TcpClient("127.0.0.1", port);
            return true;
        }
        catch (SocketException)
        {
            return false;
        }
    }
}
