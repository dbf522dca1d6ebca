using Picodata.Storage;
using Picodata.Storage.Files;

namespace Picodata.Backup;

/// <summary>
/// The sharded tables of a backup, learned from the rows of <c>_pico_table</c> that pass: their rows can come later, when there are replicasets to hold them.
/// Used by one thread.
/// </summary>
public sealed class LaterTables
{
    private readonly HashSet<uint> ids = [];

    /// <summary>Those that have rows.</summary>
    public IReadOnlyList<BackedTable> Of(BackupManifest manifest) => [.. manifest.Tables.Where(table => ids.Contains(table.Id))];

    /// <summary>True for a row of such a table. Rows come in the order of a snapshot.</summary>
    internal bool Has(uint spaceId, ReadOnlySpan<byte> tuple)
    {
        if (spaceId == SystemSpaces.PicoTable && !SystemSpaces.IsGlobalTable(tuple))
            Learn(tuple);
        return ids.Contains(spaceId);
    }

    private void Learn(ReadOnlySpan<byte> definition)
    {
        var reader = new MsgPackReader(definition);
        reader.ReadArrayHead();
        if (reader.TryReadUInt32(out uint id) && id >= SystemSpaces.FirstUserSpace)
            ids.Add(id);
    }
}
