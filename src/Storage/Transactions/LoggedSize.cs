namespace Picodata.Storage;

/// <summary>What the log has to write for some steps of a commit.</summary>
/// <param name="SharedRows">Rows that the replicaset shares.</param>
/// <param name="LocalRows">Rows of replica-local spaces.</param>
/// <param name="Bytes">A deleted row counts whole, although only its key is logged.</param>
internal record struct LoggedSize(int SharedRows, int LocalRows, long Bytes)
{
    /// <summary>Counts a row that has replaced another. Either may be 0.</summary>
    public void Add(Space space, nint old, nint row)
    {
        if (!space.Def.IsTemporary)
        {
            Add(new LoggedSize(space.Def.IsLocal ? 0 : 1, space.Def.IsLocal ? 1 : 0, RowArena.Length(row == 0 ? old : row)));
        }
    }

    public void Add(LoggedSize more)
    {
        SharedRows += more.SharedRows;
        LocalRows += more.LocalRows;
        Bytes += more.Bytes;
    }
}
