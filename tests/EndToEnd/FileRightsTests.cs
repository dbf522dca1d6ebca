using Npgsql;
using Xunit;

namespace Picodata.EndToEnd;

/// <summary>Files of an instance hold all rows, and what logs users in: they are for its owner, or for his group where that was said.</summary>
public sealed class FileRightsTests : IDisposable
{
    private const UnixFileMode Others = (UnixFileMode)0b000_010_111, AnybodyElse = (UnixFileMode)0b000_111_111;

    private readonly TempDirectory directory = new();

    public void Dispose() => directory.Dispose();

    [Fact]
    [Trait("speed", "slow")]
    public async Task Files_are_for_the_owner_and_those_that_others_could_read_are_mended()
    {
        string data = directory.Sub("i1"), archive = directory.Sub("archive");
        using InstanceProcess instance = await InstanceProcess.StartAsync(data, "--archive-dir", archive);
        await MakeFilesAsync(instance);
        Assert.Contains(Below(data), path => path.Contains("/raft/", StringComparison.Ordinal));
        Assert.Contains(Below(data), path => path.Contains("/backup/", StringComparison.Ordinal));
        Assert.Empty(Readable(AnybodyElse, data, archive));
        await instance.StopAsync();

        foreach (string path in Below(data))
        {
            File.SetUnixFileMode(path, (UnixFileMode)(Directory.Exists(path) ? 0b111_101_101 : 0b110_100_100));
        }

        // the group could read them, and still can
        await instance.StartAgainAsync();
        await MakeFilesAsync(instance);
        Assert.Empty(Readable(Others, data));
        Assert.True(File.GetUnixFileMode(data).HasFlag(UnixFileMode.GroupRead | UnixFileMode.GroupExecute));
        Assert.All(Directory.GetFiles(data, "*.xlog"), log => Assert.True(File.GetUnixFileMode(log).HasFlag(UnixFileMode.GroupRead)));
        Assert.Contains("other users of this machine could read", await File.ReadAllTextAsync(instance.LogFile));
        await instance.StopAsync();

        using InstanceProcess closed = await InstanceProcess.StartAsync(data, "--group-access", "false");
        Assert.Empty(Readable(AnybodyElse, data));
    }

    [Fact]
    [Trait("speed", "slow")]
    public async Task A_new_directory_can_be_for_the_group_and_one_with_foreign_folders_keeps_its_mode()
    {
        string data = directory.Sub("i1"), shared = directory.Sub("shared");
        using (InstanceProcess instance = await InstanceProcess.StartAsync(data, "--group-access", "true"))
        {
            Assert.Equal((UnixFileMode)0b111_101_000, File.GetUnixFileMode(data));
            Assert.All(Directory.GetFiles(data, "*.snap"), snapshot => Assert.Equal((UnixFileMode)0b110_100_000, File.GetUnixFileMode(snapshot)));
        }

        Directory.CreateDirectory(Path.Combine(shared, "pictures"));
        File.SetUnixFileMode(shared, (UnixFileMode)0b111_101_101);
        using InstanceProcess guest = await InstanceProcess.StartAsync(shared);
        Assert.Equal((UnixFileMode)0b111_101_101, File.GetUnixFileMode(shared));
        Assert.Equal([shared, Path.Combine(shared, "pictures")], Readable(AnybodyElse, shared).Order(StringComparer.Ordinal));
    }

    private static async Task MakeFilesAsync(InstanceProcess instance)
    {
        await using var connection = new NpgsqlConnection(instance.ConnectionString);
        await connection.OpenAsync();
        foreach (string statement in new[] { "CREATE TABLE IF NOT EXISTS t (id int PRIMARY KEY)", "INSERT INTO t SELECT count(*) FROM t", "BACKUP" })
        {
            await using var command = new NpgsqlCommand(statement, connection);
            await command.ExecuteNonQueryAsync();
        }
    }

    private static IEnumerable<string> Below(string directory) => [directory, .. Directory.GetFileSystemEntries(directory, "*", SearchOption.AllDirectories)];

    /// <summary>Sockets are left out: the console's is for the group.</summary>
    private static IEnumerable<string> Readable(UnixFileMode refused, params string[] directories) =>
        directories.SelectMany(Below).Where(path => !path.EndsWith(".sock", StringComparison.Ordinal) && (File.GetUnixFileMode(path) & refused) != 0);
}
