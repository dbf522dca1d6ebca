using System.Globalization;
using Picodata.Core;
using Picodata.Sql.Functions;
using Picodata.Sql.Parsing;
using Picodata.Sql.Types;
using Picodata.Storage;

namespace Picodata.Sql.Execution;

/// <summary>
/// Rows that a transaction wrote and that are looked at again: for DEFERRABLE unique and exclusion constraints, and for
/// ON COMMIT DELETE ROWS. Such tables are not spread.
///
/// 1. Who checks a key locks it until the transaction ends, and then reads the newest rows. Of two writers of one key, the second sees the first.
/// 2. Rows are kept until the transaction ends, and all are checked at commit: a rollback to a savepoint may bring a duplicate back.
/// 3. A kept row only says where to look. What counts is the row that has its primary key now.
/// </summary>
internal sealed class PendingChecks
{
    private readonly Dictionary<uint, bool> deferredByIndex = [];
    private List<(uint Space, byte[] Tuple)> rows = [];
    private Transaction? owner;
    private bool? areAllDeferred;

    /// <summary>So many of the rows have passed the constraints that are not deferred.</summary>
    private int passed;

    public bool HasRows(Transaction? transaction) => rows.Count > 0 && owner == transaction;

    public bool HasNewRows(Transaction transaction) => rows.Count > passed && owner == transaction;

    public void Add(Transaction transaction, uint space, ReadOnlySpan<byte> tuple)
    {
        Enter(transaction);
        rows.Add((space, tuple.ToArray()));
    }

    /// <summary>SET CONSTRAINTS; null stands for all. All rows count as new behind it.</summary>
    public void SetMode(Transaction transaction, IReadOnlyList<TableIndex>? indexes, bool isDeferred)
    {
        Enter(transaction);
        passed = 0;
        if (indexes is null)
        {
            deferredByIndex.Clear();
            areAllDeferred = isDeferred;
        }

        foreach (TableIndex index in indexes ?? [])
        {
            deferredByIndex[index.Oid] = isDeferred;
        }
    }

    /// <summary>Runs in an open statement; throws 23505 or 23P01. If it returns a task, await it and call again.</summary>
    public Task? Check(CatalogSnapshot catalog, EvaluationContext evaluation, bool isCommit)
    {
        var context = new Execution.ExecutionContext(owner!, evaluation, new StatementMemory(0));
        foreach (IGrouping<uint, byte[]> written in rows.Skip(isCommit ? 0 : passed).GroupBy(row => row.Space, row => row.Tuple))
        {
            if (catalog.FindTableBySpace(written.Key) is not { } table)
            {
                continue;
            }

            foreach (TableIndex index in table.Indexes.Where(index => index.IsDeferrable && (isCommit || !IsDeferred(index))))
            {
                Task? wait = index.IsExclusion
                    ? new ExclusionCheck(new ExclusionShape(table, index), context).Run(written)
                    : new KeyCheck(table, index, context).Run(written);
                if (wait is not null)
                {
                    return wait;
                }
            }
        }

        passed = rows.Count;
        return null;
    }

    /// <summary>Behind the check at commit: deletes the rows of tables ON COMMIT DELETE ROWS, and forgets all.</summary>
    public void Finish(CatalogSnapshot catalog)
    {
        foreach (uint space in rows.Select(row => row.Space).Distinct())
        {
            if (catalog.FindTableBySpace(space) is { IsEmptiedAtCommit: true } table)
            {
                using IndexCursor cursor = owner!.OpenCursor(space, 0, KeyRange.All, false);
                while (cursor.MoveNext())
                {
                    SystemWriter.Check(owner.Delete(space, KeyOf(cursor.Current, table, table.PrimaryIndex!)));
                }
            }
        }

        Enter(null);
    }

    /// <summary>55006 when the transaction has written rows of the table that wait for a check: they are found by its primary key.</summary>
    public void RequireNone(Transaction transaction, TableDef table)
    {
        if (HasRows(transaction) && table.Indexes.Any(index => index.IsDeferrable) && rows.Exists(row => row.Space == table.SpaceId))
        {
            throw new DbException(SqlStates.ObjectInUse, $"table \"{table.Name}\" has pending checks of a deferrable constraint", hint: "commit first");
        }
    }

    private bool IsDeferred(TableIndex index) =>
        deferredByIndex.TryGetValue(index.Oid, out bool isDeferred) ? isDeferred : areAllDeferred ?? index.Options.Deferral == Deferral.Deferred;

    private void Enter(Transaction? transaction)
    {
        if (owner != transaction)
        {
            (owner, rows, passed, areAllDeferred) = (transaction, [], 0, null);
            deferredByIndex.Clear();
        }
    }

    /// <summary>The key that a tuple has in an index.</summary>
    public static byte[] KeyOf(ReadOnlySpan<byte> tuple, TableDef table, TableIndex index)
    {
        var key = new TupleWriter();
        key.Begin(index.Parts.Count);
        foreach (IndexPart part in index.Parts)
        {
            key.WriteRaw(table.Columns[part.Ordinal].FieldIn(tuple));
        }

        return key.Written.ToArray();
    }

    /// <summary>One constraint over written rows.</summary>
    private sealed class KeyCheck(TableDef table, TableIndex index, Execution.ExecutionContext context)
    {
        private readonly RowDecoder decoder = RowDecoder.InPlace(table, index.Parts.Select(part => part.Ordinal));
        private readonly Transaction transaction = context.Transaction;

        /// <summary>The primary key of the row that has each key. Cursors do not show what the open statement wrote.</summary>
        private readonly Dictionary<Datum[], byte[]> holders = new(RowEquality.Instance);

        public Task? Run(IEnumerable<byte[]> written)
        {
            foreach (byte[] tuple in written)
            {
                context.CheckCancelled();
                if (Hold(tuple, out byte[] key) is null)
                {
                    continue;
                }

                // a prepared transaction takes this lock along to other processes
                string name = string.Create(CultureInfo.InvariantCulture, $"{CatalogKey.DeferredKeyLock.Prefix}{index.Oid}:{transaction.HashOfKey(index.Storage, key)}");
                if ((transaction.LockRow(SystemSpaces.Schema, SystemSpaces.SchemaKey(name)).Wait ?? CheckOthers(key)) is { } wait)
                {
                    return wait;
                }
            }

            return null;
        }

        private Task? CheckOthers(byte[] key)
        {
            List<byte[]> others = transaction.CommittedRows(index.Storage, key);
            using (IndexCursor cursor = transaction.OpenCursor(table.SpaceId, index.Storage.Id, KeyRange.Prefix(key), false))
            {
                while (cursor.MoveNext())
                {
                    others.Add(cursor.Current.ToArray());
                }
            }

            foreach (byte[] other in others)
            {
                // whoever is changing that row decides whether its key is free
                if (transaction.LockRow(table.SpaceId, KeyOf(other, table, table.PrimaryIndex!)).Wait is { } wait)
                {
                    return wait;
                }

                Hold(other, out _);
            }

            return null;
        }

        /// <summary>Notes the key that a row has now; 23505 when another has it. Null when the row is gone, or cannot conflict.</summary>
        private Datum[]? Hold(byte[] tuple, out byte[] key)
        {
            key = [];
            if (!transaction.TryGetLatest(table.SpaceId, KeyOf(tuple, table, table.PrimaryIndex!), out ReadOnlySpan<byte> latest))
            {
                return null;
            }

            var row = new Datum[table.Columns.Count];
            decoder.Decode(latest, row);
            Datum[] values = [.. index.Parts.Select(part => row[part.Ordinal])];
            if (!index.Storage.NullsAreEqual && RowEquality.HasNull(values))
            {
                return null;
            }

            key = KeyOf(latest, table, index);
            byte[] primary = KeyOf(latest, table, table.PrimaryIndex!);
            if (holders.TryAdd(values, primary) || holders[values].AsSpan().SequenceEqual(primary))
            {
                return values;
            }

            // no values are told: the row may have been written through a view or a policy that hides them
            throw new DbException(SqlStates.UniqueViolation, $"duplicate key value violates unique constraint \"{index.Name}\"")
            {
                SchemaName = table.Schema,
                TableName = table.Name,
                ConstraintName = index.Name,
            };
        }
    }
}
