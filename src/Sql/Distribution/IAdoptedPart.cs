namespace Picodata.Sql;

/// <summary>A part of a direct block while the home adopts it (docs/internals/direct.md).</summary>
public interface IAdoptedPart
{
    /// <summary>
    /// Gives the home the locks that the part had at its next savepoint, which the caller sets then. After the last savepoint, one more
    /// call gives the remaining locks. Returns these locks, as <see cref="Storage.Transaction.TakeLocks"/> reads them.
    /// </summary>
    byte[] Advance();

    /// <summary>Call this last. 40001 when the owner's lease has not held until now, 08006 when the owner is away.</summary>
    Task ConfirmAsync();
}
