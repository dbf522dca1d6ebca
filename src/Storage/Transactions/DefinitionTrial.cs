using Picodata.Storage.Files;

namespace Picodata.Storage;

/// <summary>
/// Checks one database's rows against a table definition that another database is about to commit (docs/internals/schema-changes.md).
/// A description is the table's row of <c>_space</c>, followed by its rows of <c>_index</c>.
/// </summary>
public static class DefinitionTrial
{
    /// <summary>Describes a table as the transaction has defined it.</summary>
    public static byte[] Describe(Transaction transaction, uint spaceId)
    {
        var description = new MsgPackWriter();
        Add(SystemSpaces.Space, spaceId);
        foreach (IndexDef index in transaction.Schema.Space(spaceId)!.Indexes)
        {
            Add(SystemSpaces.Index, spaceId, index.Id);
        }

        return description.ToArray();

        void Add(uint systemSpace, params ReadOnlySpan<uint> parts)
        {
            var key = new MsgPackWriter(16);
            key.WriteArrayHead(parts.Length);
            foreach (uint part in parts)
            {
                key.WriteUInt64(part);
            }

            transaction.TryGetLatest(systemSpace, key.WrittenSpan, out ReadOnlySpan<byte> row);
            description.WriteRaw(row);
        }
    }

    /// <summary>
    /// Throws 23502, 42804 or 23505 when a row that the running statement sees does not fit the description. Changes nothing.
    /// The transaction is READ COMMITTED, and the description has the table's primary key.
    /// </summary>
    public static void Run(Transaction transaction, ReadOnlySpan<byte> description, CancellationToken cancel)
    {
        SpaceAlteration alteration = transaction.Engine.Alteration;
        uint spaceId = SchemaRow.Target(description);
        using var cursor = (MergedCursor)transaction.OpenCursor(spaceId, 0, KeyRange.All, descending: false);
        Space present = transaction.Engine.Catalog.Find(spaceId)!, tried = Apply(alteration, description, present);
        SpaceIndex[] newKeys = Array.FindAll(tried.Indexes, index => index is { Def.IsUnique: true, Tree: { } tree } && !present.Has(tree)
            && (transaction.HasWrites || !present.State.Drafts.Any(draft => draft.Proves(tree.Key))));
        if (newKeys.Length == 0 && !tried.Format.IsNarrowerThan(present.Format, int.MaxValue))
        {
            return;
        }

        var rows = new List<nint>();
        while (cursor.MoveNext())
        {
            cancel.ThrowIfCancellationRequested();
            tried.Format.Check(cursor.Current);
            if (newKeys.Length > 0)
            {
                rows.Add(cursor.Row);
            }
        }

        foreach (SpaceIndex index in newKeys)
        {
            try
            {
                cancel.ThrowIfCancellationRequested();
                SpaceAlteration.BuildFrom(tried, index, [.. rows]);
            }
            finally
            {
                alteration.FreeOwnTrees(tried, present);
            }
        }
    }

    /// <summary>The described version of a space. Its new trees are empty.</summary>
    private static Space Apply(SpaceAlteration alteration, ReadOnlySpan<byte> description, Space present)
    {
        var reader = new MsgPackReader(description);
        SpaceDef definition = DefinitionReader.ReadSpace(reader.ReadRaw());
        List<IndexDef> indexes = [];
        while (!reader.AtEnd)
        {
            indexes.Add(DefinitionReader.ReadIndex(reader.ReadRaw()));
        }

        return alteration.Remake(present, definition, indexes);
    }
}
