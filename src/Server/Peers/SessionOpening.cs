using Picodata.PgWire;
using Picodata.Storage.Files;

namespace Picodata.Server;

/// <summary>
/// The opening of a <c>session</c> stream: a MessagePack array of the trusted user or nil, the client's address or nil, the
/// <see cref="RelayKind"/>, and whether the way from the client is private. Older versions omit the last two, or the last one.
/// PostgreSQL's protocol follows it, beginning with a start-up packet.
/// </summary>
internal static class SessionOpening
{
    public static byte[] Encode(string? trustedUser, string? remoteAddress, RelayKind kind = RelayKind.Plain, bool isPrivate = false)
    {
        var writer = new MsgPackWriter();
        writer.WriteArrayHead(4);
        Write(writer, trustedUser);
        Write(writer, remoteAddress);
        writer.WriteInt64((long)kind);
        writer.WriteBoolean(isPrivate);
        return writer.ToArray();
    }

    public static (string? TrustedUser, string? RemoteAddress, RelayKind Kind, bool IsPrivate) Decode(ReadOnlyMemory<byte> opening)
    {
        var reader = new MsgPackReader(opening.Span);
        int fields = reader.ReadArrayHead();
        string? user = reader.TryReadNil() ? null : reader.ReadString();
        string? address = reader.TryReadNil() ? null : reader.ReadString();
        return (user, address, fields > 2 ? (RelayKind)reader.ReadInt64() : RelayKind.Plain, fields > 3 && reader.ReadBoolean());
    }

    private static void Write(MsgPackWriter writer, string? text)
    {
        if (text is null)
        {
            writer.WriteNil();
        }
        else
        {
            writer.WriteString(text);
        }
    }
}
