using Picodata.Plugins;
using Picodata.Storage.Files;

namespace Picodata.PluginHost;

/// <summary>
/// A call between services, in MessagePack: Picodata's <c>[path, bytes, {1: id, 2: plugin, 3: service, 4: version}]</c>.
/// The answer is <c>[bytes]</c>, or <c>[code, message, whether the handler has run]</c>.
/// </summary>
internal sealed record CallMessage(Guid Id, string Plugin, string Service, string Version, string Path, ReadOnlyMemory<byte> Payload)
{
    public string Subject => $"{Plugin}:{Version}.{Service}";

    public static CallMessage Decode(ReadOnlySpan<byte> bytes)
    {
        var reader = new MsgPackReader(bytes);
        reader.ReadArrayHead();
        (string path, byte[] payload) = (reader.ReadString(), reader.ReadBinary().ToArray());
        var context = new Dictionary<long, string>();
        for (int left = reader.ReadMapHead(); left > 0; left--)
        {
            context[reader.ReadInt64()] = reader.ReadString();
        }

        return new CallMessage(Guid.Parse(context[1]), context[2], context[3], context[4], path, payload);
    }

    public ReadOnlyMemory<byte> Encode()
    {
        var writer = new MsgPackWriter();
        writer.WriteArrayHead(3);
        writer.WriteString(Path);
        writer.WriteBinary(Payload.Span);
        string[] context = [$"{Id}", Plugin, Service, Version];
        writer.WriteMapHead(context.Length);
        for (int i = 0; i < context.Length; i++)
        {
            writer.WriteInt64(i + 1);
            writer.WriteString(context[i]);
        }

        return writer.WrittenMemory;
    }
}

/// <param name="Payload">Null after a failure.</param>
/// <param name="HasRun">False when another instance may be tried.</param>
internal sealed record CallOutcome(byte[]? Payload, CallError Code = default, string Message = "", bool HasRun = true)
{
    public static CallOutcome Refused(CallError code, string message) => new(null, code, message, HasRun: false);

    public static CallOutcome Decode(ReadOnlySpan<byte> bytes)
    {
        var reader = new MsgPackReader(bytes);
        return reader.ReadArrayHead() == 1
            ? new CallOutcome(reader.ReadBinary().ToArray())
            : new CallOutcome(null, (CallError)reader.ReadInt64(), reader.ReadString(), reader.ReadBoolean());
    }

    public ReadOnlyMemory<byte> Encode()
    {
        var writer = new MsgPackWriter();
        writer.WriteArrayHead(Payload is null ? 3 : 1);
        if (Payload is not null)
        {
            writer.WriteBinary(Payload);
            return writer.WrittenMemory;
        }

        writer.WriteInt64((long)Code);
        writer.WriteString(Message);
        writer.WriteBoolean(HasRun);
        return writer.WrittenMemory;
    }
}
