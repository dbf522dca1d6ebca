using Picodata.Sql.Types;

namespace Picodata.PgWire;

/// <summary>Strings of the few statement and portal names that a client repeats, so that a Bind makes no string. Thread-safe.</summary>
internal sealed class NameCache
{
    /// <summary>No share counts the entries, so a longer name is not kept.</summary>
    private const int LongestKept = 128;

    private const int Size = 32;

    private readonly Entry?[] _entries = new Entry?[Size];

    public string Get(ReadOnlySpan<byte> bytes, ClientEncoding encoding)
    {
        if (bytes.IsEmpty)
        {
            return "";
        }

        if (!encoding.IsUtf8 || bytes.Length > LongestKept)
        {
            return encoding.Decode(bytes);
        }

        int slot = (bytes[^1] + (bytes.Length * 7)) % Size;
        Entry entry = _entries[slot] is { } known && bytes.SequenceEqual(known.Bytes)
            ? known
            : _entries[slot] = new Entry(bytes.ToArray(), MessageParser.Utf8(bytes));
        return entry.Name;
    }

    private sealed record Entry(byte[] Bytes, string Name);
}
