using System.Text;
using Picodata.Core;
using Picodata.Storage;
using Picodata.Storage.Files;

namespace Picodata.Sql;

/// <summary>Writes rows of system spaces inside of a statement; turns outcomes into exceptions, for none of this is hot.</summary>
internal sealed class SystemWriter(Transaction transaction)
{
    public Transaction Transaction => transaction;

    /// <summary>Is told the space, and the row or its key, of each write. That includes the deletion of a row that is gone.</summary>
    public Action<uint, ReadOnlyMemory<byte>>? Writing { get; init; }

    public void Insert(uint space, ReadOnlyMemory<byte> row)
    {
        Writing?.Invoke(space, row);
        WriteResult result = transaction.Insert(space, row.Span);
        if (result.Outcome == WriteOutcome.Duplicate && NameIn(row.Span) is { } name)
        {
            throw new DbException(
                SqlStates.DuplicateObject, $"object \"{name}\" already exists",
                hint: "choose another name; if another session created an object at the same time, run the statement again");
        }

        Check(result);
    }

    /// <summary>Replaces the row with this key, or adds it.</summary>
    public void Put(uint space, ReadOnlyMemory<byte> key, ReadOnlyMemory<byte> row)
    {
        if (Lock(space, key))
        {
            Writing?.Invoke(space, key);
            Check(transaction.Update(space, key.Span, row.Span));
        }
        else
        {
            Insert(space, row);
        }
    }

    /// <summary>Deletes the row when it is there.</summary>
    public bool Delete(uint space, ReadOnlyMemory<byte> key)
    {
        Writing?.Invoke(space, key);
        if (!Lock(space, key))
        {
            return false;
        }

        Check(transaction.Delete(space, key.Span));
        return true;
    }

    /// <summary>Locks the row; false when there is none.</summary>
    public bool Lock(uint space, ReadOnlyMemory<byte> key)
    {
        Check(transaction.LockRow(space, key.Span));
        return transaction.TryGetLatest(space, key.Span, out _);
    }

    /// <summary>The newest version of a row, which is locked; null when there is none.</summary>
    public byte[]? Read(uint space, ReadOnlyMemory<byte> key) =>
        Lock(space, key) && transaction.TryGetLatest(space, key.Span, out ReadOnlySpan<byte> row) ? row.ToArray() : null;

    /// <summary>Gives the root of a partition, which is locked with it: readers of a tree lock only that. Null for other spaces.</summary>
    public Func<uint, uint?>? RootOf { get; init; }

    public void LockTable(uint space, TableLockMode mode)
    {
        if (RootOf?.Invoke(space) is { } root)
        {
            Check(transaction.LockTable(root, mode));
        }

        Check(transaction.LockTable(space, mode));
    }

    public void Truncate(uint space) => Check(transaction.Truncate(space));

    public static void Check(WriteResult result)
    {
        switch (result.Outcome)
        {
            case WriteOutcome.Done:
                return;
            case WriteOutcome.MustWait:
                throw new LockWaitException(result.Wait!);
            case WriteOutcome.Duplicate:
                throw new DbException(SqlStates.DuplicateObject, $"the change would duplicate a key of unique index \"{result.Index?.Name}\"");
            case WriteOutcome.Conflict:
                throw new DbException(SqlStates.SerializationFailure, "could not serialize access due to concurrent update");
            default:
                throw new LockWaitException(Task.CompletedTask);
        }
    }

    /// <summary>The first string of a system row is the name of its object.</summary>
    private static string? NameIn(ReadOnlySpan<byte> row)
    {
        var reader = new MsgPackReader(row);
        for (int left = reader.ReadArrayHead(); left > 0; left--, reader.Skip())
        {
            if (reader.TryReadString(out ReadOnlySpan<byte> name))
            {
                return Encoding.UTF8.GetString(name);
            }
        }

        return null;
    }
}
