using System.Runtime.CompilerServices;

namespace Picodata.Storage;

/// <summary>
/// The undo steps of a <see cref="CommitFork"/>, one for each write of its range. The new rows are read from the journal's list, which
/// both share. So a step takes 8 bytes, and 2 more if the fork has several tables.
/// </summary>
/// <param name="written">The rows of the journal. <see cref="Clear"/> releases them.</param>
/// <param name="start">The position of the range in the journal.</param>
internal sealed class ForkedSteps(ChunkedList<nint> written, int start, Space[] tables)
{
    public const int MostTables = ushort.MaxValue;

    private readonly ChunkedList<nint> oldRows = new();
    private readonly ChunkedList<ushort>? tableNumbers = tables.Length > 1 ? new() : null;
    private LoggedSize size;

    public int Count => oldRows.Count;

    public LoggedSize Size => size;

    public CommitUndo.Step this[int position]
    {
        [MethodImpl(MethodImplOptions.AggressiveInlining)]
        get
        {
            nint row = written[start + position];
            return new CommitUndo.Step(tables[tableNumbers?[position] ?? 0], oldRows[position], SpaceOverlay.IsTombstone(row) ? 0 : row);
        }
    }

    /// <summary>Notes the next write of the range.</summary>
    /// <param name="table">A position in the list of tables.</param>
    /// <param name="old">The row that the write has replaced or deleted; 0 if it has inserted one.</param>
    public void Add(int table, nint old)
    {
        tableNumbers?.Add((ushort)table);
        oldRows.Add(old);
        size.Add(tables[table], old, this[Count - 1].New);
    }

    /// <summary>Frees the steps. Call it once.</summary>
    public void Clear()
    {
        oldRows.Truncate(0);
        tableNumbers?.Truncate(0);
        written.Release();
    }
}
