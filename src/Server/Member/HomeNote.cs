using Microsoft.Extensions.Logging;
using Picodata.Core;
using Picodata.Storage.Files;

namespace Picodata.Server;

/// <summary>
/// A text that only the home's primary knows, as a paragraph of <c>picodata status</c>. It is empty if that instance is silent.
/// </summary>
/// <param name="procedure">Has no arguments, and answers with the text.</param>
/// <param name="describe">Returns the text on the home's primary. It may be empty.</param>
internal sealed class HomeNote(InstanceContext here, Membership member, string procedure, Func<CancellationToken, Task<string>> describe)
{
    private static readonly ReadOnlyMemory<byte> NoArguments = new byte[] { 0x90 };

    /// <summary>Lets other instances ask for it.</summary>
    public void Serve() => here.Services.Add(procedure, async (_, cancel) =>
    {
        var answer = new MsgPackWriter();
        answer.WriteString(await describe(cancel));
        return answer.WrittenMemory;
    });

    public async Task<string> AskAsync(CancellationToken cancel)
    {
        using TimeLimit limit = here.Time.Limit(PeerLooks.Limit, cancel);
        try
        {
            return member.HomePrimaryAddress() is { } address
                ? new MsgPackReader((await here.Network.CallAsync(address, procedure, NoArguments, limit.Token)).Span).ReadString()
                : await describe(limit.Token);
        }
        catch (Exception silent) when (silent is PeerException or OperationCanceledException && !cancel.IsCancellationRequested)
        {
            here.Log.LogDebug("the home replicaset does not answer {Procedure}: {Reason}", procedure, silent.Message);
            return "";
        }
    }
}
