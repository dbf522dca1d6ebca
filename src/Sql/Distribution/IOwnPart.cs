using Picodata.Storage;

namespace Picodata.Sql;

/// <summary>The home's own part of a direct block, while its client's session adopts it (docs/internals/direct.md).</summary>
public interface IOwnPart
{
    /// <summary>The session goes on with it, and ends it.</summary>
    Transaction Transaction { get; }

    /// <summary>Its position after a number of statements.</summary>
    TransactionMark MarkAfter(int statements);

    /// <summary>Call this last, after the block's snapshot is adopted too. 40001 when the part was given up meanwhile.</summary>
    void ConfirmAdoption();
}
