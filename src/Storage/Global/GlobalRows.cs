using Picodata.Core;
using Picodata.Storage.Files;

namespace Picodata.Storage;

/// <summary>
/// Tells the rows that every replicaset of a cluster holds from those that are one replicaset's own, as one view of a database knows its tables
/// (docs/internals/global-rows.md). Both sides ask the same way, and a table stays what it is for life, so they agree.
///
/// A space that the view does not have any more counts as global, unless the same rows create it: if it was, the other side must get its rows in order to be right until it learns of the drop too; if it
/// was not, the other side knows that, or drops the rows with the table. Used by one thread, as long as the view is open.
/// </summary>
internal sealed class GlobalRows(ReadView view)
{
    /// <summary>Ids below are spaces of the file format itself.</summary>
    private const uint FirstOwnDefinition = 512;

    private readonly Dictionary<uint, Kind> kinds = [];

    private enum Kind { None, All, ByKey, ByTarget }

    /// <summary>True when some rows of the space may be global.</summary>
    public bool MayInclude(uint spaceId) => KindOf(spaceId) != Kind.None;

    /// <summary>True for a global row.</summary>
    /// <param name="tupleOrKey">The row, or its primary key.</param>
    public bool Includes(uint spaceId, ReadOnlySpan<byte> tupleOrKey) => KindOf(spaceId) switch
    {
        Kind.All => true,
        Kind.ByKey => !IsOwnKey(tupleOrKey) || IsGlobalMap(tupleOrKey),
        Kind.ByTarget => SchemaRow.Target(tupleOrKey) is >= FirstOwnDefinition and var target && view.Catalog.Find(target) is not { Def.IsLocal: true },
        _ => false,
    };

    /// <summary>True when statements are planned with a global row: a definition, a user, a setting or a routine.</summary>
    public bool IsCatalog(uint spaceId, ReadOnlySpan<byte> tupleOrKey) => spaceId == SystemSpaces.Schema
        ? !IsOwnKey(tupleOrKey)
        : spaceId < SystemSpaces.FirstUserSpace || view.Catalog.Find(spaceId)?.Def.IsSystem == true;

    /// <summary>Appends the global rows out of rows as they stand in a log, as far as their LSN is above <paramref name="afterLsn"/> and not above <paramref name="lastLsn"/>.</summary>
    /// <returns>True when some of them are of the catalog, or are bucket maps.</returns>
    public bool Copy(ReadOnlySpan<byte> rows, long afterLsn, long lastLsn, MsgPackWriter target)
    {
        bool hasDefinitions = false;
        var reader = new MsgPackReader(rows);
        while (!reader.AtEnd)
        {
            int start = reader.Position;
            RowBody body = default;
            if (!RowHeader.TryRead(ref reader, out RowHeader header, out string problem)
                || (header.Type != RequestType.Nop && !RowBody.TryRead(header.Type, rows, ref reader, out body)))
                throw new InvalidOperationException($"a row of this instance's log cannot be read: {problem}");
            if (header.Lsn > lastLsn)
                break;
            if (body.SpaceId == SystemSpaces.PicoTable && body.Tuple.Exists)
                NoteTable(rows.Slice(body.Tuple.Start, body.Tuple.Length));
            PayloadSlice key = body.Tuple.Exists ? body.Tuple : body.Key;
            if (header.Lsn > afterLsn && header.Type != RequestType.Nop && Includes(body.SpaceId, rows.Slice(key.Start, key.Length)))
            {
                target.WriteRaw(rows[start..reader.Position]);
                hasDefinitions |= body.SpaceId == SystemSpaces.Schema
                    ? !TryReadNews(rows.Slice(key.Start, key.Length), out _)
                    : IsCatalog(body.SpaceId, default);
            }
        }
        return hasDefinitions;
    }

    /// <summary>The view cannot tell the kind of a table that is dropped again, but its row of <c>_pico_table</c> in the log can.</summary>
    private void NoteTable(ReadOnlySpan<byte> definition)
    {
        if (view.Schema.Space("_pico_table")?.Id == SystemSpaces.PicoTable && SchemaRow.Target(definition) is >= SystemSpaces.FirstUserSpace and var id
            && view.Catalog.Find(id) is null)
            kinds[id] = SystemSpaces.IsGlobalTable(definition) ? Kind.All : Kind.None;
    }

    private Kind KindOf(uint spaceId)
    {
        if (!kinds.TryGetValue(spaceId, out Kind kind))
            kinds.Add(spaceId, kind = Classify(spaceId));
        return kind;
    }

    private Kind Classify(uint spaceId) => spaceId switch
    {
        SystemSpaces.Schema => Kind.ByKey,
        SystemSpaces.Space or SystemSpaces.Index or SystemSpaces.Truncate => Kind.ByTarget,
        SystemSpaces.Cluster or SystemSpaces.SequenceData => Kind.None,
        < FirstOwnDefinition => Kind.All,
        _ => view.Catalog.Find(spaceId)?.Def switch
        {
            null => Kind.All,
            { IsLocal: true } or { IsTemporary: true } or { IsView: true } => Kind.None,
            { } space => space.IsSystem || IsGlobalTable(spaceId) ? Kind.All : Kind.None,
        },
    };

    private bool IsGlobalTable(uint spaceId)
    {
        if (view.Schema.Space("_pico_table") is not { Primary: not null } table)
            return false;
        var key = new MsgPackWriter(16);
        key.WriteArrayHead(1);
        key.WriteUInt64(spaceId);
        using IndexCursor cursor = view.OpenCursor(table.Id, 0, KeyRange.Prefix(key.ToArray()), descending: false);
        if (!cursor.MoveNext())
            return false;
        return SystemSpaces.IsGlobalTable(cursor.Current);
    }

    /// <summary>A bucket map with four fields is the home's alone, as in 0.2.0. The deletion of any map is passed on.</summary>
    private static bool IsGlobalMap(ReadOnlySpan<byte> tupleOrKey)
    {
        var reader = new MsgPackReader(tupleOrKey);
        return reader.ReadArrayHead() is 1 or > 4 && KeyFamily.BucketMap.Matches(reader.ReadStringBytes());
    }

    /// <summary>What was announced, when this row of <c>_schema</c> is that.</summary>
    public static bool TryReadNews(ReadOnlySpan<byte> tuple, out ReadOnlySpan<byte> news)
    {
        news = default;
        var reader = new MsgPackReader(tuple);
        return reader.TryReadArrayHead(out int fields) && fields == 2 && reader.TryReadString(out ReadOnlySpan<byte> key) && KeyFamily.News.Matches(key) && reader.TryReadBinary(out news);
    }

    /// <summary>Rows of <c>_schema</c> that say who a replicaset is, and with which format its files were made.</summary>
    public static bool IsOwnKey(ReadOnlySpan<byte> tupleOrKey)
    {
        var reader = new MsgPackReader(tupleOrKey);
        reader.ReadArrayHead();
        return !KeyFamily.Of(reader.ReadStringBytes()).IsGlobal;
    }
}
