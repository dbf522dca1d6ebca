using System.Diagnostics;
using Picodata.Core;
using Picodata.Sharding;

namespace Picodata.Server;

/// <summary>
/// The command's calls of <see cref="SettleDesk"/>. A step that is refused for a passing reason is repeated until the time limit.
/// </summary>
internal sealed class SettleCalls(PeerReach reach, string replicaset, CancellationToken cancel)
{
    private static readonly TimeSpan RetryPause = TimeSpan.FromMilliseconds(250);

    public async Task<SettleState> AskAsync(SettleStep step, SettlementOrder order) =>
        SettleState.Decode((await RepeatAsync(() => CallAsync(new SettleRequest(step, order)))).Span);

    /// <summary>Gives some buckets of a table their rows, in one transaction.</summary>
    public Task FillAsync(uint spaceId, BucketBatch batch) => RepeatAsync(async () =>
    {
        Guid id = Guid.NewGuid();
        for (int number = 0; number < batch.Pages.Count; number++)
        {
            var page = new FillPage(id, number, spaceId, batch.Pages[number], number == batch.Pages.Count - 1 ? batch.Buckets : []);
            await CallAsync(new SettleRequest(SettleStep.Fill, new SettlementOrder(replicaset, [], []), page));
        }

        return default;
    });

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
