using System.IO.Pipelines;
using System.Net;

namespace Picodata.Plugins;

/// <summary>A client's connection to a service's listener, after the TLS handshake. Do not use it after its handler has ended.</summary>
public interface IPluginConnection : IDuplexPipe
{
    /// <summary>The client's address.</summary>
    EndPoint? RemoteEndPoint { get; }

    /// <summary>The connection uses TLS.</summary>
    bool IsEncrypted { get; }

    /// <summary>Cancelled when the client has closed the connection.</summary>
    CancellationToken Closed { get; }

    /// <summary>What the plugin's former version has given to <see cref="HandOver"/>; null for a new connection.</summary>
    byte[]? HandedOverState { get; }

    /// <summary>
    /// Keeps the connection open during an upgrade. Call it after the handler's token was cancelled, and then return. The next version's
    /// handler gets the connection with its unread input. Without a next version, the connection is closed.
    /// </summary>
    void HandOver(byte[] state);

    /// <summary>Breaks the connection. Any thread may call it.</summary>
    void Abort();
}
