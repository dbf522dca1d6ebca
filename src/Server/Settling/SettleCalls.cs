using System.Diagnostics;
using Picodata.Core;
using Picodata.Sharding;
using Picodata.Storage.Files;

namespace Picodata.Server;

/// <summary>
/// The command's calls of <see cref="SettleDesk"/>. A step that is refused for a passing reason is repeated until the time limit.
/// </summary>
internal sealed class SettleCalls(PeerReach reach, string replicaset, CancellationToken cancel)
{
    private static readonly TimeSpan RetryPause = TimeSpan.FromMilliseconds(250);

    public async Task<SettleState> AskAsync(SettleStep step, SettlementOrder order) =>
        SettleState.Decode((await RepeatAsync(() => CallAsync(new SettleRequest(step, order)))).Span);

    /// <summary>Gives some buckets of a table their rows, in one transaction. Returns how many lie outside of its bounds.</summary>
    public async Task<long> FillAsync(uint spaceId, BucketBatch batch) =>
        new MsgPackReader((await RepeatAsync(() => SendAsync(spaceId, batch))).Span).ReadInt64();

    private async Task<ReadOnlyMemory<byte>> SendAsync(uint spaceId, BucketBatch batch)
    {
        (Guid id, ReadOnlyMemory<byte> answer) = (Guid.NewGuid(), default);
        for (int number = 0; number < batch.Pages.Count; number++)
        {
            var page = new FillPage(id, number, spaceId, batch.Pages[number], number == batch.Pages.Count - 1 ? batch.Buckets : []);
            answer = await CallAsync(new SettleRequest(SettleStep.Fill, new SettlementOrder(replicaset, [], []), page));
        }

        return answer;
    }

    private Task<ReadOnlyMemory<byte>> CallAsync(SettleRequest request) =>
        reach.CallAsync(reach.Addresses[0], SettleRequest.Procedure, request.Encode(), cancel);

    private async Task<ReadOnlyMemory<byte>> RepeatAsync(Func<Task<ReadOnlyMemory<byte>>> call)
    {
        for (var watch = Stopwatch.StartNew(); ; await Task.Delay(RetryPause, cancel))
        {
            try
            {
                return await call();
            }
            catch (PeerException passing) when (passing.Code == SettleRequest.TryAgain && watch.Elapsed < reach.Limit)
            {
                // a lock, a failover, or an owner that has not heard of the catalog yet
            }
        }
    }
}
