using Picodata.Core;
using Picodata.Harness.Scheduling;
using Picodata.Sql;
using Picodata.Storage;
using Picodata.Unit.Durability;

namespace Picodata.ClusterUnit.Sharding;

/// <summary>A direct block as its client's instance drives it. Disposing is the end of that instance: the owners have to roll back what is open.</summary>
internal sealed class TestBlock(SpreadBank bank) : IDisposable
{
    private readonly Guid id = Surroundings.NewGuid();
    private readonly CancellationTokenSource lost = new();

    /// <summary>The statements that were answered, by their owners. The home decides, or else the first one.</summary>
    private readonly OrderedDictionary<string, int> parts = [];

    private IOwnPart? own;

    /// <summary>Null in READ COMMITTED.</summary>
    public TestSnapshot? Snapshot { get; init; }

    /// <summary>Null when a statement that meets a lock is left to the home.</summary>
    public TestWaits? Waits { get; init; }

    public long Ticket => OwnerSessions.TicketOf(id);

    /// <summary>Owners that have answered a statement.</summary>
    public int Owners => parts.Count;

    /// <summary>False: the home has to take the block over.</summary>
    /// <param name="losesAnswer">The owner may run it, but the client does not hear of that.</param>
    /// <param name="copy">A global table that it reads too; 0 for none.</param>
    public async Task<bool> TryRunAsync(
        SpreadTable? table, long key, Func<Transaction, WriteResult> body, bool losesAnswer = false, uint copy = 0)
    {
        await Task.Yield();
        foreach (string name in bank.Primaries)
        {
            int statements = parts.GetValueOrDefault(name);
            if (await bank.DirectAt(name)
                .TryStepAsync(id, statements, table, TestTables.Tuple(key), body, lost.Token, Snapshot, copy, Waits))
            {
                if (!losesAnswer)
                {
                    NoteAnswer(name, statements);
                }

                return !losesAnswer;
            }
        }

        return false;
    }

    /// <summary>The same for a statement that an owner coordinates.</summary>
    public async Task<bool> TryCoordinateAsync(string owner, SpreadStep step, bool losesAnswer = false)
    {
        await Task.Yield();
        int statements = parts.GetValueOrDefault(owner);
        BlockPart[] known = [.. parts.Where(part => part.Key != owner).Select(part => new BlockPart(part.Key, part.Value, true))];
        BlockPart[]? kept = await bank.DirectAt(owner).TryCoordinateAsync(id, statements, known, step, lost.Token, Snapshot);
        if (kept is null || losesAnswer)
        {
            return false;
        }

        NoteAnswer(owner, statements);
        Array.ForEach(kept, part => parts[part.Owner] = part.Statements);
        bank.CountCoordinated();
        return true;
    }

    /// <summary>False: the home has to take the block over.</summary>
    public async Task<bool> TryCommitAsync()
    {
        string decider = parts.ContainsKey("home") ? "home" : parts.GetAt(0).Key;
        BlockPart[] others = [.. parts.Where(part => part.Key != decider).Select(part => new BlockPart(part.Key, part.Value, true))];
        try
        {
            return await bank.DirectAt(decider).TryCommitAsync(id, parts[decider], others);
        }
        catch (DbException)
        {
            await RollbackAsync();
            throw;
        }
    }

    public Task RollbackAsync() => Task.WhenAll(parts.Select(part => bank.DirectAt(part.Key).RollbackAsync(id, part.Value)));

    public KeyValuePair<string, int>[] Savepoint() => [.. parts];

    /// <param name="isHeard">Asked for each owner that has to undo statements.</param>
    public async Task RollbackToAsync(KeyValuePair<string, int>[] savepoint, Func<bool> isHeard)
    {
        foreach ((string owner, int statements) in Savepoint())
        {
            int kept = parts[owner] = savepoint.FirstOrDefault(part => part.Key == owner).Value;
            if (kept == 0)
            {
                parts.Remove(owner);
            }

            await (kept < statements && isHeard() ? bank.DirectAt(owner).RollbackAsync(id, statements, kept) : Task.CompletedTask);
        }
    }

    /// <summary>False when the part at this owner needs the home.</summary>
    public Task<bool> WatchAsync(string owner) => bank.DirectAt(owner).WatchAsync(id);

    /// <summary>The transaction in which the home goes on. Call <see cref="HandOverAsync"/> next.</summary>
    public Transaction BeginAtHome(IsolationLevel isolation) => parts.TryGetValue("home", out int statements)
        ? (own = bank.Coordinator.AdoptOwn(id, statements)).Transaction
        : bank.Home.BeginTransaction(isolation, readOnly: false);

    public async Task HandOverAsync(IShardedTransaction home)
    {
        if (Snapshot?.Cut is { } cut && !home.TryAdoptSnapshot(cut))
        {
            throw new DbException(SqlStates.SerializationFailure, "the snapshot has ended");
        }

        foreach ((string owner, int statements) in parts.Where(part => part.Key != "home"))
        {
            IAdoptedPart part = await home.AdoptAsync(owner, id, statements, [], CancellationToken.None);
            part.Advance();
            await part.ConfirmAsync();
        }

        own?.ConfirmAdoption();
    }

    public void Dispose() => lost.Cancel();

    private void NoteAnswer(string owner, int before) => parts[owner] = before + (Snapshot?.NoteAnswer() == true ? 2 : 1);
}
