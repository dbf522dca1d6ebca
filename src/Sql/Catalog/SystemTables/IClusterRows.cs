using Picodata.Core;

namespace Picodata.Sql;

/// <summary>A row as MessagePack tuple, before and after a statement.</summary>
public readonly record struct ChangedRow(ReadOnlyMemory<byte> Before, ReadOnlyMemory<byte> After);

/// <summary>
/// System tables whose rows are the cluster's, not this database's: what a statement makes of them is decided by all. An engine that has none of these writes them itself.
/// </summary>
public interface IClusterRows
{
    /// <summary>
    /// Has the rows changed everywhere, all or none; when it returns true, they are so in this database too, unless it was cancelled. False: one of them is not as it was any more,
    /// and the statement has to run again. Throws <see cref="DbException"/> when the change is not allowed, or cannot be decided at the moment.
    /// </summary>
    ValueTask<bool> ChangeAsync(string table, IReadOnlyList<ChangedRow> rows, CancellationToken cancel);

    /// <summary>Has replicasets of these tiers take writes with so many members in sync, and not with fewer. Throws <see cref="DbException"/> as <see cref="ChangeAsync"/>.</summary>
    ValueTask RequireInSyncAsync(IReadOnlyList<string> tiers, int count, CancellationToken cancel);

    /// <summary>A parameter of ALTER SYSTEM that the cluster itself goes by has this value. Returns at once; all hear of it in the background.</summary>
    /// <param name="standard">The value that holds while nobody has heard of any.</param>
    void Govern(string parameter, double value, double standard);
}
