using Picodata.Core;
using Picodata.Sql.Functions;
using Picodata.Storage.Files;

namespace Picodata.Sql.Execution;

/// <summary>
/// The budget of pages that outlive their statement. They count in the session's share, and have a temporary file of their own.
/// They spill early, because the session's later statements need memory too.
/// </summary>
internal sealed class SessionPages(ExecutionContext context) : IPageBudget, IDisposable
{
    /// <summary>The most bytes that are taken from the share in advance.</summary>
    private const long Portion = 64 << 10;

    private readonly MemoryShare share = context.Memory.Share;

    /// <summary>Enforces the statement's limit, which matters when nothing may spill.</summary>
    private readonly StatementMemory held = new(context.Memory.Limit);
    private readonly ScratchSpace? space = SpillFile.IsAllowed(context) ? context.Evaluation.Feature<ScratchSpace>() : null;
    private SpillFile? file;
    private long taken;

    /// <summary>True beyond a quarter of a statement's limit, or half of the room that the share has for these pages.</summary>
    public bool IsShort => space is not null && ((held.Limit > 0 && held.Used > held.Limit / 4) || share.Room < held.Used);

    public SpillFile File => file ??= new SpillFile(space!.Create(), null);

    public void Charge(long bytes)
    {
        long needed = held.Used + bytes, wanted = needed + Math.Min(needed / 8, Portion);
        if (needed > taken)
        {
            share.Take(wanted - taken);
            taken = wanted;
        }
        else if (taken > wanted + Portion)
        {
            share.GiveBack(taken - wanted);
            taken = wanted;
        }

        held.Charge(bytes);
    }

    public void ReleaseAll()
    {
        share.GiveBack(taken);
        held.End();
        taken = 0;
    }

    public void Dispose() => file?.Dispose();
}
