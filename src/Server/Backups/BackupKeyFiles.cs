using Picodata.Backup;
using Picodata.Core;

namespace Picodata.Server;

/// <summary>Keys that the configuration names.</summary>
internal static class BackupKeyFiles
{
    /// <summary>No backup is made that lacks what the configuration asks for.</summary>
    public static T? Read<T>(string? file, Func<string, string, T> read)
        where T : class
    {
        try
        {
            return file is null ? null : read(SavedText.ReadPem(file), file);
        }
        catch (Exception unusable) when (unusable is BackupException or IOException or UnauthorizedAccessException)
        {
            throw new DbException(SqlStates.ObjectNotInPrerequisiteState, $"a backup key cannot be used on this machine: {unusable.Message}", cause: unusable);
        }
    }
}
