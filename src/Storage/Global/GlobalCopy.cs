using Picodata.Core;
using Picodata.Storage.Files;

namespace Picodata.Storage;

/// <summary>How far a replicaset has the global rows: a position in the log of the home replicaset.</summary>
/// <param name="Term">Of the primary that sent them.</param>
/// <param name="Lsn">Everything global up to here is held.</param>
public readonly record struct GlobalPosition(long Term, long Lsn)
{
    public override string ToString() => $"{Lsn}@{Term}";
}

/// <summary>
/// Keeps the global rows of a replicaset as another one has them (docs/internals/global-rows.md), going on from the position that the database holds. The position is a row of
/// <c>_schema</c>, <c>["pico:home", term, lsn]</c>, written by the transaction that brings the rows there (G2).
///
/// One writer at a time. When commits were taken back since it began (a full disk), it can write nothing more (40001): what it would write next continues rows that are gone.
/// </summary>
public sealed class GlobalCopy
{
    private static readonly byte[] PositionKey = SystemSpaces.SchemaKey(KeyFamily.HomePosition.Text);
    private static readonly TimeSpan PreparedPause = TimeSpan.FromMilliseconds(5);

    private readonly Engine engine;
    private readonly Action noted;
    private readonly long generation;
    private readonly List<RecoveredRow> transaction = [];

    internal GlobalCopy(Engine engine, Action noted)
    {
        this.noted = noted;
        this.engine = engine;
        using ReadView view = engine.OpenReadView();
        generation = view.Generation;
        Position = Read(view);
    }

    /// <summary>What the database holds; null before it had any.</summary>
    public GlobalPosition? Position { get; private set; }

    /// <summary>
    /// Call this after rows have arrived and before they are applied. It waits for the prepared writes of a transaction whose definitions
    /// may be among them (<see cref="PreparedRecord"/>, X6). Such writes were prepared before the home committed, so none can be missed.
    /// </summary>
    public async ValueTask WaitForPreparedAsync(TimeProvider time, CancellationToken cancel)
    {
        while (IsHeldBack())
            await time.WaitAsync(PreparedPause, cancel).ConfigureAwait(false);

        bool IsHeldBack()
        {
            using ReadView view = engine.OpenReadView();
            return PreparedRecord.AnyPrecedesDefinitions(view);
        }
    }

    /// <summary>
    /// Commits what <see cref="Database.CopyGlobal"/> has given, each of the home's transactions as one here (G3). True when statements may have to be planned anew.
    /// Throws <see cref="CorruptionException"/> when rows do not fit what is here: an image helps; transactions before those stay.
    /// </summary>
    /// <param name="rows">Global rows of whole transactions.</param>
    /// <param name="term">Of the home's primary that sent them.</param>
    public bool Apply(ReadOnlyMemory<byte> rows, long term)
    {
        var reader = new MsgPackReader(rows.Span);
        transaction.Clear();
        long id = 0, lsn = 0;
        bool changesCatalog = false;
        while (!reader.AtEnd)
        {
            if (!RowHeader.TryRead(ref reader, out RowHeader header, out string problem) || !RowBody.TryRead(header.Type, rows.Span, ref reader, out RowBody body) || body.Problem is not null)
                throw Unfit("rows in the log format", problem);
            if (header.TransactionId != id && transaction.Count > 0)
                changesCatalog |= Commit(new GlobalPosition(term, lsn));
            (id, lsn) = (header.TransactionId, header.Lsn);
            transaction.Add(new RecoveredRow(
                (RecoveredOperation)header.Type, body.SpaceId, Slice(rows, body.Tuple), Slice(rows, body.Key), Slice(rows, body.Operations), body.IndexId, (int)body.IndexBase));
        }
        return transaction.Count > 0 ? changesCatalog | Commit(new GlobalPosition(term, lsn)) : changesCatalog;
    }

    /// <summary>Makes the global rows those of an image, in one transaction. Throws <see cref="CorruptionException"/> when that cannot be.</summary>
    /// <param name="rows">In the order of a snapshot, as <see cref="Database.OpenGlobalImage"/> gives them.</param>
    public void Apply(IReadOnlyList<(uint SpaceId, ReadOnlyMemory<byte> Tuple)> rows, GlobalPosition position)
    {
        try
        {
            TakeDifference(rows, deletesChanged: false);
            Commit(position);
        }
        catch (CorruptionException)
        {
            TakeDifference(rows, deletesChanged: true);
            Commit(position);
        }
    }

    /// <summary>Notes a position without rows, so that the next copy does not begin too far back.</summary>
    public void Note(GlobalPosition position)
    {
        transaction.Clear();
        Commit(position);
        noted();
    }

    /// <summary>Throws 40001 when commits were taken back since the copy began: what it wrote may be among them.</summary>
    public void EnsureHeld()
    {
        if (engine.Generation != generation)
            throw new DbException(SqlStates.SerializationFailure, "commits were rolled back since the copy of global rows began: the copy starts again");
    }

    internal static GlobalPosition? Read(ReadView view)
    {
        using IndexCursor cursor = view.OpenCursor(SystemSpaces.Schema, 0, KeyRange.Prefix(PositionKey), descending: false);
        if (!cursor.MoveNext())
            return null;
        var row = new MsgPackReader(cursor.Current);
        row.ReadArrayHead();
        row.Skip();
        return new GlobalPosition(row.ReadInt64(), row.ReadInt64());
    }

    private static ReadOnlyMemory<byte> Slice(ReadOnlyMemory<byte> rows, PayloadSlice slice) => slice.Exists ? rows.Slice(slice.Start, slice.Length) : default;

    private void TakeDifference(IReadOnlyList<(uint SpaceId, ReadOnlyMemory<byte> Tuple)> rows, bool deletesChanged)
    {
        using ReadView view = engine.OpenReadView();
        transaction.Clear();
        try
        {
            transaction.AddRange(GlobalDifference.Of(view, rows, deletesChanged));
        }
        catch (Exception unfit) when (unfit is DbException or RowApplyException or InvalidDataException)
        {
            throw Unfit("a snapshot that fits the tables", unfit.Message);
        }
    }

    /// <summary>Commits the transaction and its position.</summary>
    private bool Commit(GlobalPosition position)
    {
        bool changesCatalog = DropForeign();
        var marker = new MsgPackWriter(32);
        marker.WriteArrayHead(3);
        marker.WriteRaw(PositionKey.AsSpan(1));
        marker.WriteInt64(position.Term);
        marker.WriteInt64(position.Lsn);
        transaction.Add(new RecoveredRow(RecoveredOperation.Replace, SystemSpaces.Schema, marker.ToArray()));
        try
        {
            lock (engine.Gate)
            {
                EnsureHeld();
                ForgetPrepared();
                engine.CommitForeign(transaction);
            }
        }
        catch (RowApplyException unfit)
        {
            throw Unfit(unfit.Expected, unfit.Found);
        }
        catch (InvalidOperationException unfit)
        {
            throw Unfit("rows that fit the tables", unfit.Message);
        }
        transaction.Clear();
        Position = position;
        return changesCatalog;
    }

    /// <summary>A table that is not global here has none of its rows here, whatever the other side could still know of it. True when rows of system tables are left.</summary>
    private bool DropForeign()
    {
        using ReadView view = engine.OpenReadView();
        var own = new GlobalRows(view);
        transaction.RemoveAll(row => !own.Includes(row.SpaceId, row.Key.IsEmpty ? row.Tuple.Span : row.Key.Span));
        return transaction.Exists(row => own.IsCatalog(row.SpaceId, row.Key.IsEmpty ? row.Tuple.Span : row.Key.Span));
    }

    /// <summary>Under the gate: writes of prepared transactions to tables that are dropped or emptied go with them (<see cref="PreparedRecord"/>, X4).</summary>
    private void ForgetPrepared()
    {
        var emptied = new HashSet<uint>();
        foreach (RecoveredRow row in transaction)
        {
            if (row.SpaceId == (row.Operation == RecoveredOperation.Delete ? SystemSpaces.Space : SystemSpaces.Truncate))
                emptied.Add(SchemaRow.Target(row.Key.IsEmpty ? row.Tuple.Span : row.Key.Span));
        }
        if (emptied.Count == 0)
            return;
        using ReadView view = engine.OpenReadView();
        transaction.AddRange(PreparedRecord.Without(view, emptied, engine.MaxTupleSize));
    }

    private static CorruptionException Unfit(string expected, string found) =>
        new(DamageKinds.ApplyError, "(global rows)", -1, expected, found, "the home replicaset's global rows will be copied again");
}
