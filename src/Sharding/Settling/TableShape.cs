using Picodata.Sql;
using Picodata.Storage;
using Picodata.Storage.Files;

namespace Picodata.Sharding;

/// <summary>
/// What decides whether stored rows of an earlier time are still rows of a table. Names of the table and its columns do not.
/// </summary>
/// <param name="Types">For each field, how its values are stored; empty for a dropped column, whose values are never read.</param>
/// <param name="Computed">The fields that would have got a value in each row when they were added.</param>
/// <param name="Key">The fields of the primary key. A row id stands alone: it tells rows apart, whatever follows it.</param>
/// <param name="Truncations">How often the table was truncated. Some DDL does that too, and inserts the rows again.</param>
public sealed record TableShape(IReadOnlyList<string> Types, IReadOnlyList<int> Computed, IReadOnlyList<int> Key, long Truncations)
{
    /// <summary>They make single rows unfit, not the whole table.</summary>
    public required RowConstraints Constraints { get; init; }

    /// <summary>Null when the image has no such table.</summary>
    public static TableShape? Of(DatabaseImage image, uint spaceId)
    {
        if (image.Schema.Space(spaceId) is not { Primary: { } primary } space)
        {
            return null;
        }

        (string Type, bool IsComputed)[] fields = [.. space.Format.Select((field, place) => Describe(field, IsKeyField(space, place)))];
        int[] key = [.. primary.Parts.Select(part => part.Field)];
        key = space.Format.ElementAtOrDefault(key[0])?.Name == ColumnDef.RowIdName ? key[..1] : key;
        return new TableShape(
            [.. fields.Select(field => field.Type)], [.. Enumerable.Range(0, fields.Length).Where(at => fields[at].IsComputed)],
            key, TruncationsOf(image, spaceId))
        { Constraints = RowConstraints.Of(space) };
    }

    public static TableShape Read(ref MsgPackReader reader)
    {
        reader.ReadArrayHead();
        return new TableShape(reader.ReadTexts(), reader.ReadNumbers(), reader.ReadNumbers(), reader.ReadInt64())
        {
            Constraints = new RowConstraints(reader.ReadNumbers(), reader.ReadList(ReadKey)),
        };
    }

    public void Write(MsgPackWriter writer)
    {
        writer.WriteArrayHead(6);
        writer.WriteTexts(Types);
        writer.WriteNumbers(Computed);
        writer.WriteNumbers(Key);
        writer.WriteInt64(Truncations);
        writer.WriteNumbers(Constraints.Required);
        writer.WriteList(Constraints.Keys, key =>
        {
            writer.WriteArrayHead(3);
            writer.WriteNumbers(key.Fields);
            writer.WriteBoolean(key.NullsAreEqual);
            writer.WriteBoolean(key.IsPartial);
        });
    }

    /// <summary>What has happened to the table that makes rows of an earlier shape unfit; null when they fit.</summary>
    public string? ChangeSince(TableShape earlier) =>
        Truncations != earlier.Truncations ? "it was truncated, or a change of its definition wrote all rows again"
        : !Key.SequenceEqual(earlier.Key) ? "its primary key was changed"
        : Types.Zip(earlier.Types).Any(field => field.First.Length > 0 && field.First != field.Second) ? "the type of a column was changed"
        : Computed.Any(field => field >= earlier.Types.Count)
            ? "it got a column with NOT NULL, a default or a computed value, or an expression or partial index"
        : null;

    private static UniqueFields ReadKey(ref MsgPackReader reader)
    {
        reader.ReadArrayHead();
        return new UniqueFields(reader.ReadNumbers(), reader.ReadBoolean(), reader.ReadBoolean());
    }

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
