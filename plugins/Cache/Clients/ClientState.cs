using System.Text.Json;
using Picodata.Plugins;

namespace Picodata.Cache;

/// <summary>All that a connection has set up. The plugin's next version gets it as JSON, so properties may only be added.</summary>
internal sealed class ClientState
{
    public required long Id { get; init; }

    public int Db { get; set; }

    public byte[]? Name { get; set; }

    /// <summary>Null before AUTH.</summary>
    public UserLogin? Login { get; set; }

    /// <summary>The commands since MULTI; null outside of a transaction.</summary>
    public List<byte[][]>? Queued { get; set; }

    public long QueuedBytes { get; set; }

    /// <summary>A command since MULTI was refused, so EXEC will be too.</summary>
    public bool IsAborted { get; set; }

    public List<WatchedKey> Watched { get; init; } = [];

    public List<byte[]> Channels { get; set; } = [];

    public List<byte[]> Patterns { get; set; } = [];

    /// <summary>A blocking pop that was waiting when the connection was handed over.</summary>
    public byte[][]? Blocked { get; set; }

    public static ClientState? From(byte[]? json) => json is null ? null : JsonSerializer.Deserialize<ClientState>(json);

    public byte[] ToJson() => JsonSerializer.SerializeToUtf8Bytes(this);

    public void EndTransaction()
    {
        (Queued, QueuedBytes, IsAborted) = (null, 0, false);
        Watched.Clear();
    }
}

internal sealed record WatchedKey(int Db, byte[] Key, long Version);
