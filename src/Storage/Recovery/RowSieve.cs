using Picodata.Storage.Files;

namespace Picodata.Storage;

/// <summary>
/// Finds the rows of an earlier time that violate a table's later NOT NULL constraints and unique keys. Keys are compared as their index
/// does it, so the rows must have the field types of the newest definition. Used by one thread.
/// </summary>
public sealed unsafe class RowSieve
{
    /// <summary>A row may end before a field that has a missing value.</summary>
    private readonly (int Field, bool MayBeAbsent)[] required;
    private readonly KeyDef[] keys;

    /// <summary>The keys of the rows that have passed. A key whose hash is taken stands under the next free one.</summary>
    private readonly Dictionary<(KeyDef Index, ulong Hash), byte[]> taken = [];

    private readonly MsgPackWriter buffer = new(32);

    /// <param name="earlier">The definitions that the rows were stored under. What all of them have is not checked.</param>
    public RowSieve(SpaceDef newest, params IReadOnlyCollection<SpaceDef> earlier)
    {
        required = [.. RequiredFields(newest).Where(field => earlier.Any(old => !RequiredFields(old).Contains(field)))];
        keys = [.. UniqueKeys(newest).Where(key => earlier.Any(old => !UniqueKeys(old).Any(key.OrdersAs)))];
    }

    /// <summary>False when the newest definition demands nothing more, so that every row passes.</summary>
    public bool HasRules => required.Length + keys.Length > 0;

    /// <summary>False if the row lacks a required value.</summary>
    public bool IsComplete(ReadOnlySpan<byte> row)
    {
        const byte nil = 0xc0;
        fixed (byte* tuple = row)
        {
            foreach ((int field, bool mayBeAbsent) in required)
            {
                byte* value = RawTuple.Field(tuple, field);
                if (value == null ? !mayBeAbsent : *value == nil)
                {
                    return false;
                }
            }
        }

        return true;
    }

    /// <summary>Notes the row's unique keys. Returns false, and notes none, if an earlier row has one of them.</summary>
    public bool TryTakeKeys(ReadOnlySpan<byte> row)
    {
        List<(KeyDef Index, ulong Hash)>? free = null;
        fixed (byte* tuple = row)
        {
            foreach (KeyDef index in keys)
            {
                if (!index.LeavesOut(tuple) && !index.HasNull(tuple))
                {
                    if (FreePlace(index, tuple) is not { } hash)
                    {
                        return false;
                    }

                    (free ??= []).Add((index, hash));
                }
            }

            for (int i = 0; i < free?.Count; i++)
            {
                buffer.Clear();
                free[i].Index.WriteKey(tuple, buffer);
                taken.Add(free[i], buffer.ToArray());
            }
        }

        return true;
    }

    private static IEnumerable<(int, bool)> RequiredFields(SpaceDef table) =>
        table.Format.Index().Where(field => !field.Item.IsNullable).Select(field => (field.Index, field.Item.Missing is not null));

    private static IEnumerable<KeyDef> UniqueKeys(SpaceDef table) => table.Indexes
        .Where(index => index is { Id: > 0, IsUnique: true } && KeyDef.IsSupported(index))
        .Select(index => KeyDef.Create(table, index, table.Primary!));

    /// <summary>Null if the row's key is taken.</summary>
    private ulong? FreePlace(KeyDef index, byte* tuple)
    {
        ulong hash = index.HashRow(tuple);
        for (; taken.TryGetValue((index, hash), out byte[]? key); hash++)
        {
            fixed (byte* bytes = key)
            {
                byte* first = bytes;
                RawTuple.ArrayHead(ref first);
                if (index.CompareKey(first, index.Own, tuple, known: 0) == 0)
                {
                    return null;
                }
            }
        }

        return hash;
    }
}
