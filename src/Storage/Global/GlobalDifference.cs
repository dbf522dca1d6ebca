using Picodata.Storage.Files;

namespace Picodata.Storage;

/// <summary>
/// What to do to the global rows of a database so that they are those of an image: deletions, then rows to put. Pure.
///
/// A global table whose definition differs is dropped and made anew, so that no order of single changes has to be found. One whose rows are this replicaset's own (a part of a spread table) keeps them: it is
/// emptied when it was emptied at home, and then altered in place. Everything else is compared row by row: both sides come in the order of the primary key.
/// </summary>
internal sealed unsafe class GlobalDifference
{
    private static readonly uint[] DefinitionSpaces = [SystemSpaces.Space, SystemSpaces.Index, SystemSpaces.Truncate];

    private readonly ReadView view;
    private readonly GlobalRows own;
    private readonly bool deletesChanged;
    private readonly SortedDictionary<uint, List<ReadOnlyMemory<byte>>> image = [];
    private readonly List<RecoveredRow> deletions = [];
    private readonly List<RecoveredRow> puts = [];
    private readonly List<RecoveredRow> alterations = [];
    private readonly List<RecoveredRow> renamings = [];
    private readonly HashSet<uint> remade = [];

    private GlobalDifference(ReadView view, IEnumerable<(uint SpaceId, ReadOnlyMemory<byte> Tuple)> rows, bool deletesChanged)
    {
        this.view = view;
        this.deletesChanged = deletesChanged;
        own = new GlobalRows(view);
        foreach ((uint space, ReadOnlyMemory<byte> tuple) in rows)
        {
            if (!image.TryGetValue(space, out List<ReadOnlyMemory<byte>>? list))
                image.Add(space, list = []);
            list.Add(tuple);
        }
    }

    /// <param name="view">The database as it is; nobody changes its global rows before the difference is applied.</param>
    /// <param name="rows">The image, in the order of a snapshot.</param>
    /// <param name="deletesChanged">For images in which two rows have exchanged a unique value. Rows that changed are deleted first,
    /// and definitions that must keep their rows give up their names.</param>
    public static RecoveredRow[] Of(ReadView view, IEnumerable<(uint SpaceId, ReadOnlyMemory<byte> Tuple)> rows, bool deletesChanged)
    {
        var difference = new GlobalDifference(view, rows, deletesChanged);
        difference.CompareDefinitions();
        difference.CompareRows();
        return [.. difference.deletions, .. difference.renamings, .. difference.alterations, .. difference.puts];
    }

    private void CompareDefinitions()
    {
        var wanted = new Dictionary<uint, MsgPackWriter>();
        foreach (uint space in DefinitionSpaces)
        {
            foreach (ReadOnlyMemory<byte> row in image.GetValueOrDefault(space) ?? [])
                Describe(wanted, space, row.Span);
        }
        var present = new Dictionary<uint, MsgPackWriter>();
        foreach (uint space in DefinitionSpaces)
        {
            using IndexCursor cursor = view.OpenCursor(space);
            while (cursor.MoveNext())
            {
                if (own.Includes(space, cursor.Current))
                    Describe(present, space, cursor.Current);
            }
        }
        // what is left of a table that is gone (a row of _truncate) makes no table
        HashSet<uint> tables = [.. (image.GetValueOrDefault(SystemSpaces.Space) ?? []).Select(row => SchemaRow.Target(row.Span)).Where(id => view.Catalog.Find(id) is not null)];
        foreach (uint id in wanted.Keys.Union(present.Keys))
        {
            if (wanted.TryGetValue(id, out MsgPackWriter? there) && present.TryGetValue(id, out MsgPackWriter? here) && there.WrittenSpan.SequenceEqual(here.WrittenSpan))
                continue;
            if (tables.Contains(id) && !own.MayInclude(id))
                Alter(id);
            else
                remade.Add(id);
        }
        foreach (uint id in remade.Where(present.ContainsKey))
            Drop(id);
    }

    private static void Describe(Dictionary<uint, MsgPackWriter> definitions, uint space, ReadOnlySpan<byte> row)
    {
        uint target = SchemaRow.Target(row);
        if (!definitions.TryGetValue(target, out MsgPackWriter? definition))
            definitions.Add(target, definition = new MsgPackWriter());
        definition.WriteUInt64(space);
        definition.WriteRaw(row);
    }

    /// <summary>The image's rows of <c>_space</c>, <c>_index</c> and <c>_truncate</c>, by that space and by the table.</summary>
    private ILookup<(uint Space, uint Table), ReadOnlyMemory<byte>> Definitions => field ??= image
        .Where(rows => rows.Key is SystemSpaces.Space or SystemSpaces.Index or SystemSpaces.Truncate)
        .SelectMany(rows => rows.Value.Select(row => (Space: rows.Key, Row: row)))
        .ToLookup(one => (one.Space, SchemaRow.Target(one.Row.Span)), one => one.Row);

    /// <summary>Indexes that are gone; that all rows went; then the new definition.</summary>
    private void Alter(uint id)
    {
        var key = new MsgPackWriter(8);
        key.WriteArrayHead(1);
        key.WriteUInt64(id);
        foreach (uint space in (uint[])[SystemSpaces.Truncate, SystemSpaces.Space, SystemSpaces.Index])
        {
            List<byte[]> here = [];
            using (IndexCursor cursor = view.OpenCursor(space, 0, KeyRange.Prefix(key.WrittenMemory), descending: false))
            {
                while (cursor.MoveNext())
                    here.Add(cursor.Current.ToArray());
            }
            List<ReadOnlyMemory<byte>> there = [.. Definitions[(space, id)]];
            if (space == SystemSpaces.Index)
                deletions.AddRange(here.Select(IndexId).Except(there.Select(row => IndexId(row.ToArray()))).Select(index => Deletion(space, id, index)));
            if (space == SystemSpaces.Truncate && here.Count > there.Count)
                deletions.Add(Deletion(space, id)); // the home has lost that TRUNCATE, and will count its next one as the first
            List<ReadOnlyMemory<byte>> changed = there.FindAll(row => !here.Exists(other => row.Span.SequenceEqual(other)));
            alterations.AddRange(changed.Select(row => Put(space, row)));
            if (deletesChanged && space != SystemSpaces.Truncate)
                renamings.AddRange(here.Where(old => changed.Exists(row => IsSame(space, old, row))).Select(old => Put(space, Unnamed(old))));
        }
    }

    private static bool IsSame(uint space, byte[] one, ReadOnlyMemory<byte> other) =>
        space == SystemSpaces.Space || IndexId(one) == IndexId(other.ToArray());

    /// <summary>A row of <c>_space</c> or <c>_index</c> under a name that no other has, so that another can take its own.</summary>
    private static byte[] Unnamed(byte[] row)
    {
        var reader = new MsgPackReader(row);
        reader.ReadArrayHead();
        (uint first, uint second, int start) = (reader.ReadUInt32(), reader.ReadUInt32(), reader.Position);
        reader.Skip();
        var writer = new MsgPackWriter(row.Length + 32);
        writer.WriteRaw(row.AsSpan(..start));
        writer.WriteString($"(being renamed: {first}, {second})");
        writer.WriteRaw(row.AsSpan(reader.Position));
        return writer.ToArray();
    }

    private static uint IndexId(byte[] row)
    {
        var reader = new MsgPackReader(row);
        reader.ReadArrayHead();
        reader.Skip();
        return reader.ReadUInt32();
    }

    private void Drop(uint id)
    {
        deletions.Add(Deletion(SystemSpaces.Truncate, id));
        foreach (IndexDef index in view.Catalog.Find(id)?.Def.Indexes.Reverse() ?? [])
            deletions.Add(Deletion(SystemSpaces.Index, id, index.Id));
        deletions.Add(Deletion(SystemSpaces.Space, id));
    }

    private static RecoveredRow Deletion(uint space, params ReadOnlySpan<uint> key)
    {
        var writer = new MsgPackWriter(16);
        writer.WriteArrayHead(key.Length);
        foreach (uint part in key)
            writer.WriteUInt64(part);
        return new RecoveredRow(RecoveredOperation.Delete, space, Key: writer.ToArray());
    }

    private void CompareRows()
    {
        IEnumerable<uint> held = view.Catalog.Spaces.Where(space => space.Primary is not null && own.MayInclude(space.Id)).Select(space => space.Id);
        foreach (uint space in image.Keys.Union(held).Order())
        {
            List<ReadOnlyMemory<byte>> rows = image.GetValueOrDefault(space) ?? [];
            if (DefinitionSpaces.Contains(space))
                puts.AddRange(rows.Where(row => remade.Contains(SchemaRow.Target(row.Span))).Select(row => Put(space, row)));
            else if (remade.Contains(space))
                puts.AddRange(rows.Select(row => Put(space, row)));
            else
                Compare(space, rows);
        }
    }

    private static RecoveredRow Put(uint space, ReadOnlyMemory<byte> row) => new(RecoveredOperation.Replace, space, row);

    private void Compare(uint spaceId, List<ReadOnlyMemory<byte>> rows)
    {
        if (view.Catalog.Find(spaceId) is not { Primary: { } primary } space)
            throw new RowApplyException("a table that holds rows", $"rows of table {spaceId}");
        KeyDef key = primary.Key;
        int next = 0;
        using IndexCursor cursor = view.OpenCursor(spaceId);
        while (cursor.MoveNext())
        {
            if (!own.Includes(spaceId, cursor.Current))
                continue;
            fixed (byte* here = cursor.Current)
            {
                int order = -1;
                while (next < rows.Count && (order = Order(space, key, rows[next].Span, here)) < 0)
                    puts.Add(Put(spaceId, rows[next++]));
                bool isSame = next < rows.Count && order == 0;
                bool isChanged = isSame && !rows[next].Span.SequenceEqual(cursor.Current);
                if (!isSame || (isChanged && deletesChanged))
                {
                    var writer = new MsgPackWriter(32);
                    key.WriteKey(here, writer);
                    deletions.Add(new RecoveredRow(RecoveredOperation.Delete, spaceId, Key: writer.ToArray()));
                }
                if (isChanged)
                    puts.Add(Put(spaceId, rows[next]));
                next += isSame ? 1 : 0;
            }
        }
        for (; next < rows.Count; next++)
            puts.Add(Put(spaceId, rows[next]));
    }

    private static int Order(Space space, KeyDef key, ReadOnlySpan<byte> there, byte* here)
    {
        space.Format.Check(there);
        fixed (byte* tuple = there)
            return key.CompareRows(tuple, here, key.Own);
    }
}
