using Picodata.Core;
using static Picodata.Server.JsonMessage;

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
        Reply<TAnswer> reply = await JsonMessage.CallAsync<TQuestion, Reply<TAnswer>>(network, address, procedure, question, limit, cancel);
        return reply.Refusal is { } refusal ? throw new HttpRefusal(reply.Status, refusal.Error, refusal.ErrorMessage) : reply.Value!;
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

    private sealed record Reply<T>(T? Value, int Status, ErrorAnswer? Refusal);
}
