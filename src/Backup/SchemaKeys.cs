using System.Globalization;
using System.Text;
using Picodata.Storage;
using Picodata.Storage.Files;

namespace Picodata.Backup;

/// <summary>Rows of <c>_schema</c> that mean something to backups: its first field is a key.</summary>
internal static class SchemaKeys
{
    /// <summary>The name of a restore point, when the row is one.</summary>
    public static string? RestorePoint(uint spaceId, ReadOnlySpan<byte> tuple)
    {
        var reader = new MsgPackReader(tuple);
        return spaceId == SystemSpaces.Schema && reader.TryReadArrayHead(out int fields) && fields == 2 && reader.TryReadString(out ReadOnlySpan<byte> key)
            && KeyFamily.RestorePoint.Matches(key) ? reader.ReadString() : null;
    }

    /// <summary>True for what instances tell each other behind a transaction (<see cref="Database.Announce"/>): it changes nothing.</summary>
    public static bool IsNews(uint spaceId, ReadOnlySpan<byte> tuple)
    {
        var reader = new MsgPackReader(tuple);
        return spaceId == SystemSpaces.Schema && reader.TryReadArrayHead(out _) && reader.TryReadString(out ReadOnlySpan<byte> key) && KeyFamily.News.Matches(key);
    }

    /// <summary>True for the map of a table of which others than the home have buckets.</summary>
    /// <param name="tuple">A row; empty for a request that deletes one.</param>
    public static bool SpreadsBeyond(string home, uint spaceId, ReadOnlySpan<byte> tuple) => Map(spaceId, tuple) is var (_, owners) && owners.Any(owner => owner != home);

    /// <summary>Reads the row ["pico:shards:ID", buckets, [replicaset, ...], ...] (docs/internals/buckets.md). Null for all others.</summary>
    public static (uint Table, string[] Owners)? Map(uint spaceId, ReadOnlySpan<byte> tuple)
    {
        var reader = new MsgPackReader(tuple);
        if (spaceId != SystemSpaces.Schema || !reader.TryReadArrayHead(out int fields) || fields < 3 || !reader.TryReadString(out ReadOnlySpan<byte> key) || !KeyFamily.BucketMap.Matches(key))
            return null;
        reader.Skip();
        string[] owners = reader.ReadTexts();
        return (uint.Parse(key[KeyFamily.BucketMap.Text.Length..], CultureInfo.InvariantCulture), owners);
    }

    /// <summary>The transaction that a decision's row or key names. Null for all other rows.</summary>
    public static Guid? Decision(uint spaceId, ReadOnlySpan<byte> tupleOrKey) =>
        spaceId == SystemSpaces.Schema && KeyOf(tupleOrKey) is var key && KeyFamily.Decided.Matches(key)
            ? Guid.ParseExact(Encoding.ASCII.GetString(key[KeyFamily.Decided.Text.Length..]), "N") : null;

    /// <summary>The transaction that a decision or a prepared record belongs to. Null for all other rows.</summary>
    public static Guid? SharedTransaction(uint spaceId, ReadOnlySpan<byte> tupleOrKey) =>
        spaceId == SystemSpaces.Schema && KeyOf(tupleOrKey) is var key && KeyFamily.Prepared.Matches(key)
            ? Guid.ParseExact(Encoding.ASCII.GetString(key.Slice(KeyFamily.Prepared.Text.Length, 32)), "N") : Decision(spaceId, tupleOrKey);

    /// <summary>The transactions whose decisions a replicaset has not forgotten.</summary>
    public static List<Guid> Decisions(ReplayedRows replicaset)
    {
        var found = new List<Guid>();
        using DatabaseImage image = replicaset.OpenImage();
        using IndexCursor rows = image.OpenCursor(SystemSpaces.Schema, KeyRange.All);
        while (rows.MoveNext())
        {
            if (Decision(SystemSpaces.Schema, rows.Current) is { } id)
                found.Add(id);
        }
        return found;
    }

    /// <summary>True for any row of a transaction that PREPARE TRANSACTION has stored.</summary>
    public static bool IsNamedTransaction(uint spaceId, ReadOnlySpan<byte> tuple) => spaceId == SystemSpaces.Schema
        && (KeyFamily.NamedTransaction.Matches(KeyOf(tuple)) || KeyFamily.NamedTransactionPart.Matches(KeyOf(tuple)));

    /// <summary>The names of such transactions.</summary>
    public static List<string> NamedTransactions(ReplayedRows home)
    {
        var found = new List<string>();
        using DatabaseImage image = home.OpenImage();
        using IndexCursor rows = image.OpenCursor(SystemSpaces.Schema, KeyRange.All);
        while (rows.MoveNext())
        {
            if (KeyOf(rows.Current) is var key && KeyFamily.NamedTransaction.Matches(key))
                found.Add(Encoding.UTF8.GetString(key[KeyFamily.NamedTransaction.Text.Length..]));
        }
        return found;
    }

    /// <summary>False for a transaction that a restore does not need: a replicaset's bookkeeping, or its copy of global rows.</summary>
    public static bool ChangesRows(in LogTransaction transaction)
    {
        bool changes = false;
        foreach (ref readonly LogRow row in transaction.Rows)
        {
            RowBody body = row.Body;
            if (row.Header.Type == RequestType.Nop || body.SpaceId == SystemSpaces.Cluster)
                continue;
            ReadOnlySpan<byte> key = body.SpaceId == SystemSpaces.Schema ? KeyOf(transaction.Block.Bytes(body.Tuple.Exists ? body.Tuple : body.Key)) : default;
            if (KeyFamily.HomePosition.Matches(key))
                return false;
            changes |= !KeyFamily.Of(key).IsBookkeeping;
        }
        return changes;
    }

    /// <summary>True for a transaction that changes no row of a table, and neither prepares nor decides such a change.</summary>
    public static bool IsIdle(in LogTransaction transaction)
    {
        foreach (ref readonly LogRow row in transaction.Rows)
        {
            RowBody body = row.Body;
            if (row.Header.Type == RequestType.Nop || row.Header.ReplicaId == 0 || body.SpaceId == SystemSpaces.Cluster)
                continue;
            if (body.SpaceId != SystemSpaces.Schema)
                return false;
            ReadOnlySpan<byte> tupleOrKey = transaction.Block.Bytes(body.Tuple.Exists ? body.Tuple : body.Key), key = KeyOf(tupleOrKey);
            bool isPromise = body.Tuple.Exists && SharedTransaction(body.SpaceId, tupleOrKey) is not null;
            if (isPromise || !(KeyFamily.Of(key).IsBookkeeping || KeyFamily.HomePosition.Matches(key)))
                return false;
        }
        return true;
    }

    /// <summary>Adds the shared transaction that this one decides, or whose prepared writes it applies.</summary>
    public static void AddCommitted(in LogTransaction transaction, HashSet<Guid> committed)
    {
        bool? changesRows = null;
        foreach (ref readonly LogRow row in transaction.Rows)
        {
            RowBody body = row.Body;
            if (row.Header.Type == RequestType.Nop || body.SpaceId != SystemSpaces.Schema)
                continue;
            ReadOnlySpan<byte> tupleOrKey = transaction.Block.Bytes(body.Tuple.Exists ? body.Tuple : body.Key);
            if (Decision(body.SpaceId, tupleOrKey) is { } decided)
                committed.Add(decided);
            else if (!body.Tuple.Exists && SharedTransaction(body.SpaceId, tupleOrKey) is { } ended && (changesRows ??= ChangesRows(transaction)))
                committed.Add(ended);
        }
    }

    /// <summary>True for a row that a replicaset keeps for itself. Other replicasets do not follow it.</summary>
    public static bool IsOwn(ReadOnlySpan<byte> tuple) => KeyFamily.Operational.Matches(KeyOf(tuple));

    private static ReadOnlySpan<byte> KeyOf(ReadOnlySpan<byte> tupleOrKey)
    {
        var reader = new MsgPackReader(tupleOrKey);
        return reader.TryReadArrayHead(out _) && reader.TryReadString(out ReadOnlySpan<byte> key) ? key : default;
    }
}
