using System.Text.Json;
using Picodata.Core;
using Picodata.Storage.Files;

namespace Picodata.Server;

/// <summary>A message between instances to which a later release can add fields: a MessagePack array of one string with JSON.</summary>
internal static class JsonMessage
{
    /// <summary>Throws <see cref="PeerException"/> when the instance is unreachable, silent, or does not know the procedure.</summary>
    public static async Task<TAnswer> CallAsync<TQuestion, TAnswer>(
        IPeerNetwork network, string address, string procedure, TQuestion question, TimeSpan limit, CancellationToken cancel)
    {
        using var either = CancellationTokenSource.CreateLinkedTokenSource(cancel);
        either.CancelAfter(limit);
        try
        {
            return Decode<TAnswer>(await network.CallAsync(address, procedure, Encode(question), either.Token));
        }
        catch (OperationCanceledException) when (!cancel.IsCancellationRequested)
        {
            throw new PeerException(PeerFailure.Unknown, $"{address} does not answer");
        }
    }

    public static ReadOnlyMemory<byte> Encode<T>(T value)
    {
        var writer = new MsgPackWriter();
        writer.WriteArrayHead(1);
        writer.WriteString(JsonSerializer.Serialize(value, JsonSerializerOptions.Web));
        return writer.WrittenMemory;
    }

    public static T Decode<T>(ReadOnlyMemory<byte> bytes)
    {
        var reader = new MsgPackReader(bytes.Span);
        reader.ReadArrayHead();
        return JsonSerializer.Deserialize<T>(reader.ReadString(), JsonSerializerOptions.Web)!;
    }
}
