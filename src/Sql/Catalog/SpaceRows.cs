using Picodata.Core;
using Picodata.Sql.Types;
using Picodata.Storage;

namespace Picodata.Sql;

/// <summary>Rows of <c>_space</c> and <c>_index</c> as Tarantool 2.6 writes them.</summary>
internal static class SpaceRows
{
    /// <summary>[id, owner, name, engine, field_count, flags, format].</summary>
    /// <param name="isLocal">Replica-local (group 1): logged here, never shipped.</param>
    public static ReadOnlyMemory<byte> Space(uint id, string name, bool isTemporary, IReadOnlyList<ColumnDef> columns, bool isLocal = false)
    {
        RowBuilder row = new RowBuilder(7).Number(id).Number(UserCatalog.Admin).Text(name).Text("memtx").Number(0);
        if (isTemporary)
        {
            row.Map(1).Text("temporary").Bool(true);
        }
        else if (isLocal)
        {
            row.Map(1).Text("group_id").Number(1);
        }
        else
        {
            row.Map(0);
        }

        row.Array(columns.Count);
        foreach (ColumnDef column in columns)
        {
            ColumnFormat.Write(row.Output, column);
        }

        return row.Row();
    }

    /// <summary>[space, id, name, type, {unique}, parts].</summary>
    public static ReadOnlyMemory<byte> Index(uint spaceId, uint id, string name, bool isUnique, IReadOnlyList<IndexPart> parts, IReadOnlyList<ColumnDef> columns, bool nullsAreEqual = false, bool isPartial = false)
    {
        RowBuilder row = new RowBuilder(6).Number(spaceId).Number(id).Text(name).Text("tree");
        row.Map(nullsAreEqual || isPartial ? 2 : 1).Text("unique").Bool(isUnique);
        if (nullsAreEqual || isPartial)
        {
            long flags = !nullsAreEqual ? IndexDef.Partial : isPartial ? IndexDef.EqualNullsInPartial : IndexDef.EqualNulls;
            row.Text("dimension").Number(flags);
        }

        // Tarantool reads all parts in the form of the first one
        parts = [.. parts.Select(part => id != 0 && columns[part.Ordinal].Type.IsString ? part : part with { Locale = null })];
        bool asMaps = parts.Any(part =>
            part.Descending || part.Locale is not null || columns[part.Ordinal].IsNullableInFiles || IgnoresCase(columns[part.Ordinal]));
        row.Array(parts.Count);
        foreach (IndexPart part in parts)
        {
            Part(row, part, columns[part.Ordinal], asMaps);
        }

        return row.Row();
    }

    /// <summary>Type of an index part over the column; 0A000 when it cannot be indexed.</summary>
    public static FieldType PartType(ColumnDef column) => column.IsForeign
        ? column.FieldType
        : ColumnCodec.KeyPartType(column.Type) is { } type
            ? column.FieldType == FieldType.Unsigned ? FieldType.Unsigned : type
            : throw new DbException(SqlStates.FeatureNotSupported, $"column \"{column.Name}\" of type {Sql.TypeNames.Display(column.Type)} cannot be part of an index");

    /// <summary>True when a part of a tree has the order of its column's values.</summary>
    public static bool HasOrderOf(KeyPart part, ColumnDef column) =>
        IgnoresCase(column) ? part.Collation == CitextColumn.Collation : part.Collation is 0 or 3;

    private static bool IgnoresCase(ColumnDef column) => column.Type == SqlType.Citext;

    private static void Part(RowBuilder row, IndexPart part, ColumnDef column, bool asMap)
    {
        string type = ColumnFormat.Name(PartType(column));
        if (!asMap)
        {
            row.Array(2).Number(part.Ordinal).Text(type);
            return;
        }

        row.Map(2 + (column.IsNullableInFiles ? 1 : 0) + (part.Descending ? 1 : 0) + (IgnoresCase(column) || part.Locale is not null ? 1 : 0));
        row.Text("field").Number(part.Ordinal).Text("type").Text(type);
        if (IgnoresCase(column))
        {
            row.Text("collation").Number(CitextColumn.Collation);
        }
        else if (part.Locale is not null)
        {
            row.Text("icu_locale").Text(part.Locale);
        }

        if (column.IsNullableInFiles)
        {
            row.Text("is_nullable").Bool(true);
        }

        if (part.Descending)
        {
            row.Text("sort_order").Text("desc");
        }
    }
}
