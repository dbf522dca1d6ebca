using System.Globalization;
using System.Net;
using System.Net.Sockets;
using System.Text;

namespace Picodata.Server;

/// <summary>
/// The system's log: <c>syslog:[server=unix:PATH|HOST[:PORT]],[identity=NAME],[facility=NAME]</c>. One datagram a line, in the format of RFC 3164. A daemon that was restarted is found again by the next line.
/// </summary>
internal sealed class SyslogSocket : IDisposable
{
    private const int DefaultPort = 514;

    private static readonly string[] Facilities =
        ["kern", "user", "mail", "daemon", "auth", "syslog", "lpr", "news", "uucp", "cron", "authpriv", "ftp", "ntp", "audit", "alert", "clock", "local0", "local1", "local2", "local3", "local4", "local5", "local6", "local7"];

    private readonly EndPoint server;
    private readonly string identity;
    private readonly int facility;
    private Socket? socket;

    /// <param name="parameter">Whose value it is, for errors.</param>
    /// <param name="options">What stands behind <c>syslog:</c>.</param>
    public SyslogSocket(string parameter, string options)
    {
        var values = new Dictionary<string, string>(StringComparer.Ordinal) { ["server"] = "unix:/dev/log", ["identity"] = "picodata", ["facility"] = "local7" };
        foreach (string item in options.Split(',', StringSplitOptions.RemoveEmptyEntries | StringSplitOptions.TrimEntries))
        {
            string[] pair = item.Split('=', 2);
            if (pair.Length < 2 || !values.ContainsKey(pair[0]))
            {
                throw new ConfigException($"invalid value for `{parameter}`: '{item}' must start with one of server=, identity=, facility=");
            }

            values[pair[0]] = pair[1];
        }

        identity = values["identity"];
        facility = Array.IndexOf(Facilities, values["facility"]);
        server = Server(parameter, values["server"]);
        if (facility < 0)
        {
            throw new ConfigException($"invalid value for `{parameter}`: there is no facility '{values["facility"]}'; user, daemon and local0 to local7 are usual");
        }
    }

    /// <param name="severity">0 to 7, smaller is worse.</param>
    public void Send(string line, int severity)
    {
        byte[] datagram = Encoding.UTF8.GetBytes($"<{(facility * 8) + severity}>{Stamp(DateTime.Now)} {identity}[{Environment.ProcessId}]: {line}");
        try
        {
            if (socket is null)
            {
                socket = new Socket(server.AddressFamily, SocketType.Dgram, server is UnixDomainSocketEndPoint ? ProtocolType.Unspecified : ProtocolType.Udp);
                socket.Connect(server);
            }

            socket.Send(datagram);
        }
        catch (SocketException gone)
        {
            Dispose();
            throw new IOException($"cannot write to syslog: {gone.Message}", gone);
        }
    }

    public void Dispose()
    {
        socket?.Dispose();
        socket = null;
    }

    /// <summary>A moment as RFC 3164 writes it: the day has a space where it has one digit, the time its zeros.</summary>
    internal static string Stamp(DateTime moment) => string.Create(CultureInfo.InvariantCulture, $"{moment:MMM} {moment.Day,2} {moment:HH:mm:ss}");

    private static EndPoint Server(string parameter, string text)
    {
        if (text.StartsWith("unix:", StringComparison.Ordinal))
        {
            return new UnixDomainSocketEndPoint(text["unix:".Length..]);
        }

        string[] parts = text.Split(':');
        int port = DefaultPort;
        return parts.Length <= 2 && (parts.Length == 1 || int.TryParse(parts[1], NumberStyles.None, CultureInfo.InvariantCulture, out port))
            ? ListenAddress.Of(parts[0], port)
            : throw new ConfigException($"invalid value for `{parameter}`: server={text} is neither unix:PATH nor HOST:PORT");
    }
}
