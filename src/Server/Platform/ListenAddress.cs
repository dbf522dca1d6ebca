using System.Net;
using System.Net.Sockets;

namespace Picodata.Server;

/// <summary>Turns a configured HOST:PORT into something to bind.</summary>
internal static class ListenAddress
{
    /// <summary>The host's literal, or its first address. <see cref="ConfigException"/> when it has none.</summary>
    public static IPEndPoint Of(string host, int port)
    {
        try
        {
            IPAddress? ip = IPAddress.TryParse(host, out IPAddress? literal) ? literal : Dns.GetHostAddresses(host).FirstOrDefault();
            return ip is null ? throw new ConfigException($"cannot listen on {host}:{port}: the host name has no address") : new IPEndPoint(ip, port);
        }
        catch (SocketException unknown)
        {
            throw new ConfigException($"cannot listen on {host}:{port}: the host name has no address ({unknown.Message})");
        }
    }

    /// <summary>
    /// Finds out whether addresses can be had, so that nothing was begun when they cannot: the cluster would remember a wrong one.
    /// </summary>
    /// <param name="doors">Each as <see cref="Refused"/> names it.</param>
    public static void Check(IEnumerable<(string Door, (string Host, int Port) Address)> doors)
    {
        foreach ((string door, (string host, int port)) in doors)
        {
            IPEndPoint address = Of(host, port);
            using var socket = new Socket(address.AddressFamily, SocketType.Stream, ProtocolType.Tcp);
            try
            {
                socket.Bind(address);
            }
            catch (SocketException refused)
            {
                throw Refused((host, port), door, refused);
            }
        }
    }

    /// <summary>What to say when an address cannot be had.</summary>
    /// <param name="door">As in the flag that sets it: <c>iproto</c>, <c>pg</c> or <c>http</c>; or <c>plugin:NAME.SERVICE</c>.</param>
    public static ConfigException Refused((string Host, int Port) address, string door, Exception reason) =>
        new($"cannot listen on {address.Host}:{address.Port} ({door}): {reason.GetBaseException().Message}; choose another address "
            + (door.Contains(':', StringComparison.Ordinal) ? "under `instance.plugin`" : $"with --{door}-listen"));
}
