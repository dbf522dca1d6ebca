using System.Collections.Immutable;
using Picodata.Sql;
using Picodata.Storage;
using Picodata.Storage.Files;

namespace Picodata.Sharding;

/// <summary>
/// What decides whether stored rows of an earlier time are still rows of a table. Names of the table and its columns do not.
/// </summary>
/// <param name="Truncations">How often the table was truncated. Some DDL does that too, and inserts the rows again.</param>
/// <param name="Rewrites">See <see cref="FieldRewrites"/>.</param>
public sealed record TableShape(SpaceDef Space, long Truncations, ImmutableSortedDictionary<int, long> Rewrites)
{
    /// <summary>The fields of the primary key. A row id stands alone: it tells rows apart, whatever follows it.</summary>
    public IEnumerable<int> Key => RowIdFieldOf(Space) is { } rowId ? [rowId] : Space.Primary!.Parts.Select(part => part.Field);

    /// <summary>
    /// For each field: how its values are stored, and whether each row would have got a value when it was added. The type of a dropped
    /// column is empty, because its values are never read.
    /// </summary>
    private IEnumerable<(string Type, bool IsComputed)> Fields => Space.Format.Select((one, at) => Describe(one, IsKeyField(Space, at)));

    /// <summary>Null when the image has no such table.</summary>
    public static TableShape? Of(DatabaseImage image, uint spaceId) =>
        image.Schema.Space(spaceId) is { Primary: not null } space
            ? new TableShape(space, TruncationsOf(image, spaceId), FieldRewrites.In(image, spaceId))
            : null;

    /// <summary>The field of the hidden row id; null for a table with a primary key.</summary>
    public static int? RowIdFieldOf(SpaceDef table) =>
        table.Primary is { Parts: [{ Field: var first }, ..] }
            && table.Format.ElementAtOrDefault(first) is { Name: ColumnDef.RowIdName, Type: FieldType.Unsigned }
            ? first
            : null;

    public static TableShape Read(ref MsgPackReader reader)
    {
        reader.ReadArrayHead();
        return new TableShape(reader.ReadSpace(), reader.ReadInt64(), FieldRewrites.Read(ref reader));
    }

    public void Write(MsgPackWriter writer)
    {
        writer.WriteArrayHead(3);
        writer.WriteSpace(Space);
        writer.WriteInt64(Truncations);
        FieldRewrites.Write(writer, Rewrites);
    }

    /// <summary>What makes all rows of an earlier shape unfit; null when they fit. <see cref="RowSieve"/> finds single ones.</summary>
    public string? ChangeSince(TableShape earlier) =>
        Truncations != earlier.Truncations ? "it was truncated, or a change of its definition wrote all rows again"
        : !Key.SequenceEqual(earlier.Key) ? "its primary key was changed"
        : Fields.Zip(earlier.Fields).Any(pair => pair.First.Type.Length > 0 && pair.First.Type != pair.Second.Type)
            ? "the type of a column was changed"
        : Fields.Skip(earlier.Space.Format.Count).Any(field => field.IsComputed)
            ? "it got a column with NOT NULL, a default or a computed value, or an expression or partial index"
        : Rewrites.Any(field => field.Value != earlier.Rewrites.GetValueOrDefault(field.Key) && IsRead(field.Key))
            ? "the values of a column, or the keys of an expression or partial index, were computed again"
        : null;

    /// <summary>False for a dropped column, and for the field of a dropped index.</summary>
    private bool IsRead(int field) => Space.Format.ElementAtOrDefault(field)?.Name is { } name
        && (name.StartsWith(ComputedKeys.FieldPrefix, StringComparison.Ordinal)
            ? IsKeyField(Space, field)
            : !name.StartsWith(ColumnDef.DroppedPrefix, StringComparison.Ordinal));

    /// <summary>True for a field that holds an expression or the predicate of an index.</summary>
    private static bool IsKeyField(SpaceDef space, int field) =>
        space.Format[field].Name.StartsWith(ComputedKeys.FieldPrefix, StringComparison.Ordinal)
        && space.Indexes.Any(index => index.Parts.Any(part => part.Field == field));

    private static (string Type, bool IsComputed) Describe(FieldDef field, bool isKey)
    {
        // Rows that rely on a missing value do not fit a field that has lost it.
        (string type, bool isComputed) = ($"{field.Type}{(field.Missing is null ? "" : " missing")}", isKey || !field.IsNullable);
        var reader = new MsgPackReader(field.Extra.Span);
        for (int count = field.Extra.IsEmpty ? 0 : reader.ReadMapHead(); count > 0; count--)
        {
            string key = reader.ReadString();
            ReadOnlySpan<byte> value = reader.ReadRaw();
            type += key is "pg_type" or "pg_typmod" ? $" {Convert.ToHexString(value)}" : "";
            isComputed |= key is "default_expr" or "generated_expr" or "identity";
        }

        return (field.Name.StartsWith(ColumnDef.DroppedPrefix, StringComparison.Ordinal) ? "" : type, isComputed);
    }

    private static long TruncationsOf(DatabaseImage image, uint spaceId)
    {
        var key = new MsgPackWriter(16);
        key.WriteArrayHead(1);
        key.WriteUInt64(spaceId);
        var range = new KeyRange(key.WrittenMemory, true, key.WrittenMemory, true);
        using IndexCursor rows = image.OpenCursor(SystemSpaces.Truncate, range);
        if (!rows.MoveNext())
        {
            return 0;
        }

        var reader = new MsgPackReader(rows.Current);
        reader.ReadArrayHead();
        reader.Skip();
        return reader.ReadInt64();
    }
}
