namespace Picodata.Sql;

/// <summary>
/// Opens a client's block in a rented session, and describes it after the round (docs/internals/direct.md).
/// The session serves other clients in between, so it keeps nothing of a block.
/// </summary>
internal sealed class CarriedBlock(SessionSettings settings, SessionTransaction transaction)
{
    /// <summary>Each request and each reply carries the whole state, so its size is limited.</summary>
    private const int MostSettings = 32, LongestSetting = 2048, MostSavepoints = 64;

    /// <summary>The <see cref="SessionSettings.Mark"/> and the <see cref="SessionTransaction.Stamp"/> before the round.</summary>
    private (int Settings, long Stamp) start;

    /// <summary>Throws 53200 when the memory for the settings is lacking.</summary>
    /// <param name="block">Null when the client has none.</param>
    public void Open(BlockState? block)
    {
        if (block is not null)
        {
            transaction.OpenBlock(block);
            foreach (LocalSetting setting in block.Settings)
            {
                settings.Repeat(setting);
            }

            foreach (BlockSavepoint savepoint in block.Savepoints)
            {
                transaction.SetSavepoint(savepoint.Name);
            }
        }

        start = (settings.Mark, transaction.Stamp);
    }

    /// <summary>Adds the round's settings and savepoints to the block. Returns null when only a client's session can hold them.</summary>
    /// <param name="before">It has the parts from before the round.</param>
    public BlockState? TryDescribe(BlockState before)
    {
        LocalSetting[] changed = settings.ChangedSince(start.Settings);
        IReadOnlyList<Savepoint> savepoints = transaction.Savepoints;
        if (changed.Length == 0 && savepoints.Count == before.Savepoints.Count && transaction.Stamp == start.Stamp)
        {
            return before;
        }

        // An owner remembers its position only between rounds. So a savepoint must not follow another change of its round.
        Savepoint[] added = [.. savepoints.Where(savepoint => savepoint.Stamp > start.Stamp)];
        if (start.Settings + changed.Length > MostSettings || !Array.TrueForAll(changed, MayTravel) || savepoints.Count > MostSavepoints
            || Array.Exists(added, savepoint => savepoint.Storage is not null || savepoint.Settings != start.Settings))
        {
            return null;
        }

        int[] statements = [.. before.Parts.Select(part => part.Statements)];
        return before with
        {
            Settings = [.. before.Settings, .. changed],
            Savepoints =
            [
                .. before.Savepoints.Take(savepoints.Count - added.Length),
                .. added.Select(savepoint => new BlockSavepoint(savepoint.Name, before.Settings.Count, statements)),
            ],
        };
    }

    /// <summary>Each round opens the block again, so the default transaction modes must not change.</summary>
    private static bool MayTravel(LocalSetting setting) => setting.Name.Length + setting.Value.Length <= LongestSetting
        && setting.Name != "direct_statements" && !setting.Name.StartsWith("default_transaction_", StringComparison.Ordinal);
}
