using Picodata.Sql.Functions;

namespace Picodata.Sql.Execution;

/// <summary>
/// The memory of a batch operator. Batches cannot spill, so they give way to the row form when they would take nearly all.
/// </summary>
/// <param name="isRowFormSmaller">True when the row form may need less memory even if it cannot spill.</param>
internal sealed class BatchAccount(BatchRun run, bool isRowFormSmaller = false) : MemoryAccount(run.Context.Memory)
{
    public override void Charge(long bytes)
    {
        StatementMemory memory = run.Context.Memory;
        if (bytes > 0 && run.CanStartOver && memory.Room - bytes < (memory.Used + bytes) / 3 && (Charged + bytes) * 4 >= memory.Room
            && (isRowFormSmaller || SpillFile.IsAllowed(run.Context)))
        {
            throw new BatchOverflowException();
        }

        base.Charge(bytes);
    }
}

/// <summary>Tells <see cref="BatchRows"/> to use the row form. It never reaches a client.</summary>
internal sealed class BatchOverflowException : Exception;
