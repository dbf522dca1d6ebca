using Microsoft.Extensions.Logging;
using Picodata.Core;
using Picodata.Storage.Files;

namespace Picodata.Server;

/// <summary>Tells <c>picodata status</c> why buckets do not move. Only the home's primary knows that.</summary>
internal sealed class MoveObstacles(InstanceContext here, Membership member, SqlInRole sql)
{
    /// <summary>Has no arguments. The answer is a text, which may be empty.</summary>
    public const string Procedure = ".proc_move_obstacles";

    private const int MostShown = 10;

    public ValueTask<ReadOnlyMemory<byte>> AnswerAsync()
    {
        var answer = new MsgPackWriter();
        answer.WriteString(Describe());
        return new ValueTask<ReadOnlyMemory<byte>>(answer.WrittenMemory);
    }

    /// <summary>Empty when there is no obstacle, or the home's primary does not answer.</summary>
    public async Task<string> AskAsync(CancellationToken cancel)
    {
        using TimeLimit limit = here.Time.Limit(PeerLooks.Limit, cancel);
        try
        {
            return member.HomePrimaryAddress() is { } address
                ? new MsgPackReader((await here.Network.CallAsync(address, Procedure, new byte[] { 0x90 }, limit.Token)).Span).ReadString()
                : Describe();
        }
        catch (Exception silent) when (silent is PeerException or OperationCanceledException && !cancel.IsCancellationRequested)
        {
            here.Log.LogDebug("the home does not tell why buckets do not move: {Reason}", silent.Message);
            return "";
        }
    }

    private string Describe()
    {
        IReadOnlyList<string> all = (sql.Beside as Coordination)?.Obstacles ?? [];
        string more = all.Count > MostShown ? $" and {all.Count - MostShown} more\n" : "";
        return all.Count == 0
            ? "" : $"\n BUCKETS THAT CANNOT MOVE\n\n{string.Concat(all.Take(MostShown).Select(line => $" {line}\n"))}{more}";
    }
}
