using Picodata.Storage;
using Picodata.Storage.Files;

namespace Picodata.Backup;

/// <summary>
/// The tables whose rows are wanted, and with them all of the system's. In a directory that Tarantool began, those may have high ids:
/// they are learned from the rows of <c>_space</c> that pass. Used by one thread.
/// </summary>
internal sealed class TableChoice(IEnumerable<uint> spaces)
{
    private readonly HashSet<uint> ids = [.. spaces];

    /// <summary>No space with a higher id is wanted.</summary>
    public uint Last { get; private set; } = spaces.Append(SystemSpaces.FirstUserSpace - 1).Max();

    public bool Has(uint spaceId) => spaceId < SystemSpaces.FirstUserSpace || ids.Contains(spaceId);

    /// <summary>As <see cref="Has"/>, for rows in the order of a snapshot or of a log.</summary>
    public bool Takes(uint spaceId, ReadOnlySpan<byte> tuple)
    {
        if (spaceId == SystemSpaces.Space)
            Learn(tuple);
        return Has(spaceId);
    }

    /// <summary><c>_space</c>: [id, owner, name, ...].</summary>
    private void Learn(ReadOnlySpan<byte> tuple)
    {
        var reader = new MsgPackReader(tuple);
        if (reader.TryReadArrayHead(out int fields) && fields > 2 && reader.TryReadUInt32(out uint id) && reader.TrySkip() && reader.TryReadString(out ReadOnlySpan<byte> name)
            && name.StartsWith("_pico_"u8))
        {
            ids.Add(id);
            Last = Math.Max(Last, id);
        }
    }
}
