using Picodata.Core;
using Picodata.Sql.Commands;
using Picodata.Sql.Functions;

namespace Picodata.Sql;

/// <summary>
/// Gives a direct session the SET LOCAL values of its client's block, and collects new ones (docs/internals/direct.md).
/// The session serves other clients afterwards, so no change may stay in it.
/// </summary>
internal sealed class DirectSettings(
    SessionSettings settings, EvaluationContext evaluation, SessionTransaction transaction, PendingNotices notices,
    SettingCommands commands)
{
    /// <summary>Each request of a block carries all its settings, so their number and the length of each are limited.</summary>
    private const int MostSettings = 32, LongestSetting = 2048;

    /// <summary>The <see cref="SessionSettings.Mark"/> after the block's earlier settings.</summary>
    private int repeated;

    /// <summary>What <see cref="TryKeep"/> has found.</summary>
    public LocalSetting[] Changed { get; private set; } = [];

    /// <summary>Applies the block's earlier settings. Returns false when the memory for them is lacking.</summary>
    public bool TryRepeat(IReadOnlyList<LocalSetting> local)
    {
        try
        {
            for (int i = 0; i < local.Count; i++)
            {
                settings.Repeat(local[i]);
            }

            repeated = settings.Mark;
            return true;
        }
        catch (DbException)
        {
            return false;
        }
    }

    /// <inheritdoc cref="IDirectSession.TrySet"/>
    public bool TrySet(BlockCommand command, BlockState block)
    {
        transaction.OpenBlock(block);
        try
        {
            commands.Set(command.Setting!);
            return notices.Count == 0 && TryKeep();
        }
        catch (DbException)
        {
            return false; // The home will raise the error.
        }
        finally
        {
            notices.Clear();
            transaction.HandOver();
        }
    }

    /// <summary>Call this after a statement. Returns false when it has changed a setting that only its client's session can hold.</summary>
    public bool TryKeep()
    {
        Changed = settings.ChangedSince(repeated);
        return !settings.HasReports && repeated + Changed.Length <= MostSettings && Array.TrueForAll(Changed, MayTravel);
    }

    /// <summary>Goes back to the settings of the profile.</summary>
    public void Reset()
    {
        settings.Rollback();
        _ = settings.TakeReports();
        (repeated, Changed, evaluation.NeedsHome) = (0, [], false);
    }

    /// <inheritdoc cref="SessionSettings.End"/>
    public void End() => settings.End();

    /// <summary>The owner reopens a block for each statement, so the default transaction modes must not change.</summary>
    private static bool MayTravel(LocalSetting setting) => setting.Name.Length + setting.Value.Length <= LongestSetting
        && setting.Name != "direct_statements" && !setting.Name.StartsWith("default_transaction_", StringComparison.Ordinal);
}
