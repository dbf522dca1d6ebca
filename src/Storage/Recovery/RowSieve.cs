using Picodata.Storage.Files;

namespace Picodata.Storage;

/// <summary>A unique index, by what decides its duplicates.</summary>
/// <param name="IsPartial">Rows with NULL in the first field are not in the index.</param>
public sealed record UniqueFields(IReadOnlyList<int> Fields, bool NullsAreEqual, bool IsPartial)
{
    public bool IsLike(UniqueFields other) =>
        Fields.SequenceEqual(other.Fields) && (NullsAreEqual, IsPartial) == (other.NullsAreEqual, other.IsPartial);
}

/// <summary>The constraints that storage enforces on a table beside its primary key. Rows of an earlier time may violate them.</summary>
/// <param name="Required">The fields that must have a value in each row.</param>
public sealed record RowConstraints(IReadOnlyList<int> Required, IReadOnlyList<UniqueFields> Keys)
{
    public static RowConstraints Of(SpaceDef table) => new(
        [.. Enumerable.Range(0, table.Format.Count).Where(field => table.Format[field] is { IsNullable: false, Missing: null })],
        [
            .. table.Indexes.Where(index => index is { Id: > 0, IsUnique: true })
                .Select(index => new UniqueFields([.. index.Parts.Select(part => part.Field)], index.NullsAreEqual, index.IsPartial)),
        ]);

    /// <summary>Those that at least one of some earlier definitions lacks.</summary>
    public RowConstraints AddedSince(params IEnumerable<SpaceDef> earlier)
    {
        RowConstraints[] all = [.. earlier.Select(Of)];
        return new(
            [.. Required.Where(field => all.Any(old => !old.Required.Contains(field)))],
            [.. Keys.Where(key => all.Any(old => !old.Keys.Any(key.IsLike)))]);
    }
}

/// <summary>
/// Finds the rows of one table that violate some <see cref="RowConstraints"/>. Keys are compared as they are stored. Used by one thread.
/// </summary>
public sealed class RowSieve(RowConstraints constraints)
{
    private const byte Nil = 0xc0;

    private readonly HashSet<(int Index, string Key)> taken = [];

    /// <summary>False if the row lacks a required value.</summary>
    public bool IsComplete(ReadOnlySpan<byte> row)
    {
        for (int i = 0; i < constraints.Required.Count; i++)
        {
            if (Field(row, constraints.Required[i]) is [Nil])
            {
                return false;
            }
        }

        return true;
    }

    /// <summary>Notes the row's unique keys. Returns false, and notes none, if an earlier row has one of them.</summary>
    public bool TryTakeKeys(ReadOnlySpan<byte> row)
    {
        List<(int, string)>? own = null;
        for (int i = 0; i < constraints.Keys.Count; i++)
        {
            if (KeyOf(constraints.Keys[i], row) is { } key)
            {
                (own ??= []).Add((i, key));
            }
        }

        if (own is not null && taken.Overlaps(own))
        {
            return false;
        }

        taken.UnionWith(own ?? []);
        return true;
    }

    /// <summary>Null if the row cannot be a duplicate in this index.</summary>
    private static string? KeyOf(UniqueFields index, ReadOnlySpan<byte> row)
    {
        var key = new MsgPackWriter(32);
        for (int place = 0; place < index.Fields.Count; place++)
        {
            ReadOnlySpan<byte> value = Field(row, index.Fields[place]);
            if (value is [Nil] && (!index.NullsAreEqual || (place == 0 && index.IsPartial)))
            {
                return null;
            }

            key.WriteRaw(value);
        }

        return Convert.ToBase64String(key.WrittenSpan);
    }

    /// <summary>Nil for a field after the row's end.</summary>
    private static ReadOnlySpan<byte> Field(ReadOnlySpan<byte> row, int field)
    {
        var reader = new MsgPackReader(row);
        if (reader.ReadArrayHead() <= field)
        {
            return [Nil];
        }

        for (int skipped = 0; skipped < field; skipped++)
        {
            reader.Skip();
        }

        return reader.ReadRaw();
    }
}
