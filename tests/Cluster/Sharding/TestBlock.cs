using Picodata.Sql;
using Picodata.Storage;
using Picodata.Unit.Durability;

namespace Picodata.ClusterUnit.Sharding;

/// <summary>A direct block as its client's instance drives it. Disposing is the end of that instance: the owner has to roll back what is open.</summary>
internal sealed class TestBlock(SpreadBank bank) : IDisposable
{
    private readonly Guid id = Guid.NewGuid();
    private readonly CancellationTokenSource lost = new();
    private string? owner;

    /// <summary>Those that were answered.</summary>
    public int Statements { get; private set; }

    /// <summary>False: the home has to take the block over.</summary>
    /// <param name="losesAnswer">The owner may run it, but the client does not hear of that.</param>
    public async Task<bool> TryRunAsync(SpreadTable table, long key, Func<Transaction, WriteResult> body, bool losesAnswer = false)
    {
        await Task.Yield();
        foreach (string name in owner is null ? [.. bank.Places.Keys] : (string[])[owner])
        {
            if (await bank.Places[name].Direct.TryStepAsync(id, Statements, table, TestTables.Tuple(key), body, lost.Token))
            {
                (owner, Statements) = losesAnswer ? (owner, Statements) : (name, Statements + 1);
                return !losesAnswer;
            }
        }

        return false;
    }

    public Task<bool> TryCommitAsync() => bank.Places[owner!].Direct.TryCommitAsync(id, Statements);

    public Task HandOverAsync(IShardedTransaction home) => owner is null ? Task.CompletedTask : home.AdoptAsync(owner, id, Statements, CancellationToken.None);

    public void Dispose() => lost.Cancel();
}
