using Picodata.Sql.Functions;

namespace Picodata.Sql.Execution;

/// <summary>Counts the memory of <see cref="PagedRows"/>, and says when and where its pages move to the disk.</summary>
internal interface IPageBudget
{
    /// <summary>True when pages should move to the disk.</summary>
    bool IsShort { get; }

    SpillFile File { get; }

    /// <param name="bytes">Negative for memory that is given back.</param>
    void Charge(long bytes);

    void ReleaseAll();
}

/// <summary>The budget of pages that end with their statement.</summary>
internal sealed class StatementPages(ExecutionContext context) : MemoryAccount(context.Memory), IPageBudget
{
    public bool IsShort => SpillFile.IsNeeded(context, Charged);

    public SpillFile File => context.SpillFile;
}
