namespace Picodata.Server;

/// <summary>A folder for what a command needs only while it runs.</summary>
internal static class TemporaryFolder
{
    /// <summary>Makes one that only this user may read, where TMPDIR says; its full path.</summary>
    public static string Make(string prefix)
    {
        try
        {
            return Directory.CreateTempSubdirectory(prefix).FullName;
        }
        catch (Exception refused) when (refused is IOException or UnauthorizedAccessException)
        {
            throw new ConfigException($"cannot create a directory in {Path.GetTempPath()}: {refused.Message}; set TMPDIR to another location");
        }
    }
}
