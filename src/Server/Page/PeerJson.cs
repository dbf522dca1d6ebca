using System.Text.Json;
using Picodata.Core;
using Picodata.Storage.Files;

namespace Picodata.Server;

/// <summary>
/// Calls between instances for the page. Question and answer are a MessagePack array of one string with JSON, so that a later release can add fields.
/// An <see cref="HttpRefusal"/> of the called instance is thrown again at the caller.
/// </summary>
internal static class PeerJson
{
    /// <summary>Throws <see cref="PeerException"/> when the instance is not reached, is silent for <paramref name="limit"/>, or does not know the procedure.</summary>
    public static async Task<TAnswer> CallAsync<TQuestion, TAnswer>(IPeerNetwork network, string address, string procedure, TQuestion question, TimeSpan limit, CancellationToken cancel)
    {
        using var either = CancellationTokenSource.CreateLinkedTokenSource(cancel);
        either.CancelAfter(limit);
        try
        {
            Reply<TAnswer> reply = Decode<Reply<TAnswer>>(await network.CallAsync(address, procedure, Encode(question), either.Token));
            return reply.Refusal is { } refusal ? throw new HttpRefusal(reply.Status, refusal.Error, refusal.ErrorMessage) : reply.Value!;
        }
        catch (OperationCanceledException) when (!cancel.IsCancellationRequested)
        {
            throw new PeerException(PeerFailure.Unknown, $"{address} does not answer");
        }
    }

    public static async ValueTask<ReadOnlyMemory<byte>> AnswerAsync<TQuestion, TAnswer>(ReadOnlyMemory<byte> arguments, Func<TQuestion, Task<TAnswer>> answer)
    {
        try
        {
            return Encode(new Reply<TAnswer>(await answer(Decode<TQuestion>(arguments)), 200, null));
        }
        catch (HttpRefusal refusal)
        {
            return Encode(new Reply<TAnswer>(default, refusal.Status, refusal.Answer));
        }
    }

    private static ReadOnlyMemory<byte> Encode<T>(T value)
    {
        var writer = new MsgPackWriter();
        writer.WriteArrayHead(1);
        writer.WriteString(JsonSerializer.Serialize(value, JsonSerializerOptions.Web));
        return writer.WrittenMemory;
    }

    private static T Decode<T>(ReadOnlyMemory<byte> bytes)
    {
        var reader = new MsgPackReader(bytes.Span);
        reader.ReadArrayHead();
        return JsonSerializer.Deserialize<T>(reader.ReadString(), JsonSerializerOptions.Web)!;
    }

    private sealed record Reply<T>(T? Value, int Status, ErrorAnswer? Refusal);
}
