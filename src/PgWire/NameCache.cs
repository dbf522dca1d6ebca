using Picodata.Core;
using Picodata.Sql.Types;

namespace Picodata.PgWire;

/// <summary>Strings of the few statement and portal names that a client repeats, so that a Bind makes no string. Thread-safe.</summary>
internal sealed class NameCache(int slots = 64)
{
    private const int LongestKept = 128;

    private readonly DecodedCache<string> _names = new(slots, LongestKept, MessageParser.Utf8);

    public string Get(ReadOnlySpan<byte> bytes, ClientEncoding encoding) =>
        bytes.IsEmpty ? "" : encoding.IsUtf8 ? _names.Get(bytes) : encoding.Decode(bytes);
}
