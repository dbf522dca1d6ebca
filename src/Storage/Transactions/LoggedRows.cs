using System.Runtime.Intrinsics.X86;
using Picodata.Storage.Files;

namespace Picodata.Storage;

/// <summary>
/// The rows that the log has to write for a commit, read from its undo record. They stay where they are until the commit is released or
/// rolled back, so the log's thread may read them without the gate.
/// </summary>
/// <param name="key">A buffer for the key of a deleted row, which is valid until the next row.</param>
internal unsafe ref struct LoggedRows(CommitUndo undo, MsgPackWriter key)
{
    /// <summary>The rows of a large commit are not in the processor's cache, so they are prefetched so many steps ahead.</summary>
    private const int StepsAhead = 16;

    private int next;

    public LoggedRow Current { get; private set; }

    public readonly LoggedRows GetEnumerator() => this;

    public bool MoveNext()
    {
        while (next < undo.Count)
        {
            if (Sse.IsSupported && next + StepsAhead < undo.Count)
            {
                CommitUndo.Step later = undo[next + StepsAhead];
                byte* row = (byte*)(later.New == 0 ? later.Old : later.New);
                Sse.Prefetch0(row);
                Sse.Prefetch0(row + 64);
            }

            CommitUndo.Step step = undo[next++];
            if (step.Kind == CommitUndo.StepKind.Schema || step.Space is not { Def.IsTemporary: false } space)
            {
                continue;
            }

            if (step.Kind == CommitUndo.StepKind.Put)
            {
                LoggedOperation operation = step.Old == 0 ? LoggedOperation.Insert : LoggedOperation.Replace;
                Current = new LoggedRow(operation, space.Id, space.Def.IsLocal, RowArena.Span(step.New));
            }
            else
            {
                key.Clear();
                space.Primary!.Key.WriteKey(RowArena.Data(step.Old), key);
                Current = new LoggedRow(LoggedOperation.Delete, space.Id, space.Def.IsLocal, key.WrittenSpan);
            }

            return true;
        }

        return false;
    }
}
