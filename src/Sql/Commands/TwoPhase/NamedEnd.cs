using Picodata.Core;
using Picodata.Storage;

namespace Picodata.Sql.Commands;

/// <summary>
/// The transaction that ends a prepared one: it deletes the record and, for a commit, does its writes where the rows are now. It takes no locks.
/// When it fails, the other is prepared as before.
/// </summary>
internal sealed class NamedEnd : IDisposable
{
    /// <summary>Inserts that go to the owners in one call.</summary>
    private const int BatchRows = 1024, BatchBytes = 1 << 20;

    private readonly IInstance engine;
    private readonly NamedRecord record;
    private readonly Transaction home;
    private readonly Dictionary<uint, SpreadTable?> tables = [];
    private readonly List<ReadOnlyMemory<byte>> batch = [];
    private IShardedTransaction? elsewhere;
    private SpreadTable? batchTable;
    private int batchLength;

    public NamedEnd(IInstance engine, NamedRecord record)
    {
        (this.engine, this.record) = (engine, record);
        home = engine.Database.BeginTransaction(IsolationLevel.ReadCommitted, readOnly: false);
        home.IsUnderOthersLocks = true;
        home.BeginStatement();
    }

    /// <summary>False when an earlier end, whose outcome was not known, has deleted the record.</summary>
    public bool HasRecord => record.IsIn(home);

    /// <summary>Does the writes. Blocks while owners answer.</summary>
    public void Write(CancellationToken cancel)
    {
        ReadOnlyMemory<byte> writes = record.Read(home, NamedRecord.Writes);
        CatalogSnapshot catalog = engine.State.Catalog;
        foreach (uint space in KeptWrite.ReadAll(writes).Select(write => write.SpaceId).Distinct())
        {
            TableDef table = catalog.FindTableBySpace(space) ?? throw Unfit("one of its tables was dropped");
            tables.Add(space, engine.Shards?.IsSpread(space) == true ? table.Spread : null);
        }

        ShardAccess[] spread = [.. tables.Values.OfType<SpreadTable>().Select(table => new ShardAccess(table, default, NeedsView: false))];
        if (spread.Length > 0)
        {
            elsewhere = engine.Shards!.Begin(home, IsolationLevel.ReadCommitted);
            elsewhere.BeginStatementAsync(spread, readsHome: false, cancel).AsTask().GetAwaiter().GetResult();
        }

        try
        {
            foreach (KeptWrite write in KeptWrite.ReadAll(writes))
            {
                cancel.ThrowIfCancellationRequested();
                Do(write);
            }

            SendBatch();
            elsewhere?.Settle();
        }
        catch (DbException changed) when (changed.SqlState == SqlStates.ObjectNotInPrerequisiteState)
        {
            throw Unfit(changed.Message);
        }

        elsewhere?.EndStatement();
    }

    /// <summary>Deletes the record, commits, and waits until that is acknowledged.</summary>
    public async Task CommitAsync()
    {
        record.Delete(home);
        home.EndStatement();
        using IDisposable? announced = engine.Shards is { } shards && home.WrittenGlobalTables() is { } written
            ? await shards.AnnounceRowsAsync(written).ConfigureAwait(false)
            : null;
        long number = elsewhere is null ? home.Commit() : await elsewhere.CommitAsync().ConfigureAwait(false);
        await engine.Database.WaitDurableAsync(number, CancellationToken.None).ConfigureAwait(false);
    }

    public void Dispose()
    {
        elsewhere?.Dispose();
        home.Dispose();
    }

    private void Do(KeptWrite write)
    {
        (uint space, ReadOnlyMemory<byte> key, ReadOnlyMemory<byte> tuple) = write;
        if (tables[space] is not { } table)
        {
            Expect(key.IsEmpty ? home.Insert(space, tuple.Span) : tuple.IsEmpty ? home.Delete(space, key.Span) : home.Update(space, key.Span, tuple.Span));
            return;
        }

        if (!key.IsEmpty || !ReferenceEquals(table, batchTable) || batch.Count == BatchRows || batchLength >= BatchBytes)
        {
            SendBatch();
        }

        if (key.IsEmpty)
        {
            (batchTable, batchLength) = (table, batchLength + tuple.Length);
            batch.Add(tuple);
        }
        else
        {
            Expect(tuple.IsEmpty ? elsewhere!.Delete(table, key.Span) : elsewhere!.Update(table, key.Span, tuple.Span));
        }
    }

    private void SendBatch()
    {
        if (batch.Count > 0)
        {
            Expect(elsewhere!.InsertAll(batchTable!, batch, out _));
            batch.Clear();
            batchLength = 0;
        }
    }

    /// <summary>The locks rule out anything else, unless a program that does not know them has written in the directory.</summary>
    private void Expect(WriteResult result)
    {
        if (result.Outcome != WriteOutcome.Done)
        {
            // The cause may be the error of an earlier write, such as a lack of memory, which a later commit may not get.
            elsewhere?.Settle();
            throw new DbException(SqlStates.ObjectNotInPrerequisiteState, "a row that it writes was changed");
        }
    }

    private DbException Unfit(string why) => new(
        SqlStates.ObjectNotInPrerequisiteState, $"prepared transaction with identifier \"{record.Name}\" cannot be committed: {why}", hint: "ROLLBACK PREPARED ends it");
}
