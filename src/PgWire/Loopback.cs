using System.Net;

namespace Picodata.PgWire;

/// <summary>Recognizes addresses whose traffic does not leave the machine.</summary>
public static class Loopback
{
    /// <param name="address">HOST:PORT, or [IPV6]:PORT.</param>
    public static bool Is(string? address) => IPEndPoint.TryParse(address ?? "", out IPEndPoint? point)
        ? IPAddress.IsLoopback(point.Address.IsIPv4MappedToIPv6 ? point.Address.MapToIPv4() : point.Address)
        : address?.StartsWith("localhost:", StringComparison.OrdinalIgnoreCase) == true;
}
