using Picodata.Storage;

namespace Picodata.Sql;

/// <summary>
/// Gives a session the settings, notifications, portals and savepoints of a direct block, and describes them after a round
/// (docs/internals/direct.md). A rented session serves other clients in between, so it keeps nothing of a block.
/// </summary>
internal sealed class CarriedBlock(SessionSettings settings, SessionTransaction transaction, BlockPortals portals)
{
    /// <summary>Each request and each reply carries the whole state, so its size is limited.</summary>
    private const int MostSettings = 32, LongestSetting = 2048, MostSavepoints = 64, LongestName = 256;

    /// <summary>The <see cref="SessionSettings.Version"/> and the <see cref="SessionTransaction.Stamp"/> after the replay.</summary>
    private (int Settings, long Stamp) start;

    /// <summary>
    /// Repeats them in their order, so that each rollback undoes the right ones. Throws 53200 when the memory for them is lacking.
    /// </summary>
    /// <param name="block">The session has opened it. Null when the client has none.</param>
    /// <param name="beginStage">
    /// Called before each savepoint, and with null for what follows the last one. Returns the savepoint's position in the local
    /// transaction, or null for the present one.
    /// </param>
    public void Replay(BlockState? block, Func<BlockSavepoint?, TransactionMark?>? beginStage = null)
    {
        for (int stage = 0, repeated = 0, sent = 0; stage <= block?.Savepoints.Length; stage++)
        {
            BlockSavepoint? savepoint = stage < block.Savepoints.Length ? block.Savepoints[stage] : null;
            TransactionMark? mark = beginStage?.Invoke(savepoint);
            for (; repeated < (savepoint?.Settings ?? block.Settings.Length); repeated++)
            {
                settings.Repeat(block.Settings[repeated]);
            }

            for (; sent < (savepoint?.Notifications ?? block.Notifications.Length); sent++)
            {
                transaction.Channels.Notify(block.Notifications[sent]);
            }

            for (int i = 0; i < block.Portals.Length; i++)
            {
                if (block.Portals[i].Savepoints == stage)
                {
                    portals.Restore(block.Portals[i], transaction.Stamp, block.LastText);
                }
            }

            if (savepoint is not null)
            {
                transaction.SetSavepoint(savepoint.Name, savepoint.Parts, mark);
            }
        }

        if (block is { IsFailed: true })
        {
            transaction.Fail();
        }

        start = (settings.Version, transaction.Stamp);
    }

    /// <summary>Gives a block the state that the session has now. Returns null when only a client's session can hold that.</summary>
    public BlockState? TryDescribe(BlockState block) => !portals.HasUnfinished && block.Portals is [] ? TryDescribeState(block)
        : portals.TryDescribe() is { } open && open.TrueForAll(HasShortNames) ? TryDescribeState(block with { Portals = [.. open] })
        : null;

    /// <summary>The same for all but its portals, so a statement may be running.</summary>
    public BlockState? TryDescribeState(BlockState block)
    {
        (IReadOnlyList<Savepoint> savepoints, TransactionCharacteristics modes) = (transaction.Savepoints, transaction.Modes);
        if ((block.Isolation, block.IsReadOnly) != (modes.IsolationName, modes.IsReadOnly))
        {
            block = block with { Isolation = modes.IsolationName, IsReadOnly = modes.IsReadOnly };
        }

        if (start == (settings.Version, transaction.Stamp) && savepoints.Count == block.Savepoints.Length
            && transaction.IsFailed == block.IsFailed && transaction.Channels.Mark + block.Notifications.Length == 0)
        {
            return block;
        }

        var changed = new List<BlockSetting>();
        var carried = new List<BlockSavepoint>();
        int mark = 0;
        foreach (Savepoint savepoint in savepoints)
        {
            // An owner remembers its position only between rounds.
            if (savepoint.Storage is not null || savepoint.Name.Length > LongestName)
            {
                return null;
            }

            settings.AddChanges(mark, savepoint.Settings, changed);
            carried.Add(new BlockSavepoint(savepoint.Name, changed.Count, savepoint.Parts, savepoint.Channels));
            mark = savepoint.Settings;
        }

        settings.AddChanges(mark, settings.Mark, changed);
        return changed.Count <= MostSettings && changed.TrueForAll(MayTravel) && carried.Count <= MostSavepoints
            ? block with
            {
                Settings = [.. changed],
                Savepoints = [.. carried],
                Notifications = transaction.Channels.Sent,
                IsFailed = transaction.IsFailed,
            }
            : null;
    }

    private static bool HasShortNames(CarriedPortal portal) =>
        portal.Name.Length <= LongestName && portal.Columns?.Any(column => column.Name.Length > LongestName) != true;

    /// <summary>Each round opens the block again, so the default transaction modes must not change.</summary>
    private static bool MayTravel(BlockSetting setting) => setting.Name.Length + setting.Value.Length <= LongestSetting
        && setting.Name != "direct_statements" && !setting.Name.StartsWith("default_transaction_", StringComparison.Ordinal);
}
