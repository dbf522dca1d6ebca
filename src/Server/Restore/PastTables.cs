using Picodata.Backup;
using Picodata.Core;
using Picodata.Storage;

namespace Picodata.Server;

/// <summary>
/// Tables as they were at a moment of the past, with a SQL engine over them in this process: they are asked like any others. They stand in a directory of their own, which goes with them;
/// what a killed process leaves there goes with the next of the kind.
/// </summary>
internal sealed class PastTables : IAsyncDisposable
{
    private const string Prefix = "picodata-restore-";

    private readonly IFileSystem disk;
    private readonly string directory;
    private readonly IDisposable held;
    private LocalSql? sql;

    private PastTables(IFileSystem disk, string directory)
    {
        this.disk = disk;
        this.directory = directory;
        held = disk.LockDirectory(directory);
    }

    public PgClient Session => sql!.Session;

    public Database Database => sql!.Database;

    /// <inheritdoc cref="LocalSql.EnterAsync"/>
    public Task EnterAsync(string? database, CancellationToken cancel) => sql!.EnterAsync(database, cancel);

    /// <param name="place">Where the directory is made: that for temporary files.</param>
    /// <param name="open">Makes the database in a directory that is not there yet.</param>
    public static async Task<PastTables> OpenAsync(IFileSystem disk, string place, Func<string, Task<Database>> open, CancellationToken cancel)
    {
        RemoveLeftovers(disk, place);
        string directory = Path.Combine(place, $"{Prefix}{Guid.NewGuid():N}");
        disk.CreateDirectory(directory);
        if (!OperatingSystem.IsWindows() && Directory.Exists(directory))
        {
            // for this user's eyes alone: the backup may have been encrypted
            File.SetUnixFileMode(directory, UnixFileMode.UserRead | UnixFileMode.UserWrite | UnixFileMode.UserExecute);
        }

        var past = new PastTables(disk, directory);
        try
        {
            past.sql = await LocalSql.OpenAsync(await open(Path.Combine(directory, "tables")), cancel);
            return past;
        }
        catch
        {
            await past.DisposeAsync();
            throw;
        }
    }

    public async ValueTask DisposeAsync()
    {
        if (sql is not null)
        {
            await sql.DisposeAsync();
        }

        held.Dispose();
        FileTree.Remove(disk, directory);
    }

    /// <summary>Directories whose process is gone: nobody holds their locks.</summary>
    private static void RemoveLeftovers(IFileSystem disk, string place)
    {
        foreach (string left in disk.List(place).Where(entry => entry.IsDirectory && entry.Name.StartsWith(Prefix, StringComparison.Ordinal)).Select(entry => Path.Combine(place, entry.Name)))
        {
            try
            {
                disk.LockDirectory(left).Dispose();
                FileTree.Remove(disk, left);
            }
            catch (IOException)
            {
                // it is in use, or another user's
            }
        }
    }
}
